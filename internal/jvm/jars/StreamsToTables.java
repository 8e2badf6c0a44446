package firesteel;

import java.io.IOException;
import org.apache.spark.package$;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.ClassWriter;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.apache.xbean.asm9.Type;
import org.slf4j.LoggerFactory;

/**
 * Lets a stream that specifies no format write to a table in that table's format.
 *
 * <p>DataStreamWriter.toTable requires that the writer's format equals the table's provider, and DefaultFormat equals
 * none. No extension sees that comparison or the writer. So the driver loads the writer's class with one more
 * statement before the comparison: {@code source = StreamsToTables.formatFor(source, table)}. Without that statement,
 * toTable fails until the user specifies the format.
 */
public final class StreamsToTables {
  /** The function inside toTable that compares the formats. */
  private static final String METHOD = "writeToV1Table$1";
  private static final String WRITER = package$.MODULE$.SPARK_VERSION().startsWith("3.")
      ? "org/apache/spark/sql/streaming/DataStreamWriter" : "org/apache/spark/sql/classic/DataStreamWriter";
  private static final Type STRING = Type.getType(String.class);
  private static final Type TABLE = Type.getType(CatalogTable.class);

  private static boolean isInstalled;

  private StreamsToTables() {}

  /** Returns the format in which a writer with the format source writes to a table. */
  public static String formatFor(String source, CatalogTable table) {
    return DefaultFormat.isDefault(source) ? table.provider().getOrElse(() -> source) : source;
  }

  /** Loads the writer's class. It must precede the first DataFrame of a JVM, and can be repeated. */
  static synchronized void install() {
    if (isInstalled) {
      return;
    }
    isInstalled = true;
    ClassLoader ofSpark = CatalogTable.class.getClassLoader();
    try {
      Class.forName(StreamsToTables.class.getName(), false, ofSpark); // the writer must find this class
      ClassReader original = new ClassReader(ClassFiles.read(ofSpark, WRITER));
      ClassWriter changed = new ClassWriter(original, ClassWriter.COMPUTE_MAXS);
      original.accept(new AddStatement(changed), 0);
      ClassFiles.define(ofSpark, changed.toByteArray());
    } catch (IOException | ReflectiveOperationException | LinkageError e) {
      LoggerFactory.getLogger(StreamsToTables.class).warn("A stream that writes to a table must specify its format", e);
    }
  }

  private static final class AddStatement extends ClassVisitor {
    AddStatement(ClassVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
      MethodVisitor method = super.visitMethod(access, name, descriptor, signature, thrown);
      boolean hasWriterAndTable = (access & Opcodes.ACC_STATIC) == 0 && descriptor.startsWith("(" + TABLE);
      if (!name.equals(METHOD) || !hasWriterAndTable) {
        return method;
      }
      return new MethodVisitor(Opcodes.ASM9, method) {
        @Override
        public void visitCode() {
          super.visitCode();
          visitVarInsn(Opcodes.ALOAD, 0);
          visitInsn(Opcodes.DUP);
          visitFieldInsn(Opcodes.GETFIELD, WRITER, "source", STRING.getDescriptor());
          visitVarInsn(Opcodes.ALOAD, 1);
          visitMethodInsn(Opcodes.INVOKESTATIC, Type.getInternalName(StreamsToTables.class), "formatFor",
              Type.getMethodDescriptor(STRING, STRING, TABLE), false);
          visitFieldInsn(Opcodes.PUTFIELD, WRITER, "source", STRING.getDescriptor());
        }
      };
    }
  }
}
