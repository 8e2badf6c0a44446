package firesteel;

import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import scala.Product;
import scala.collection.JavaConverters;

/**
 * Reads and copies Spark's case classes and collections. It uses reflection, because their constructors depend on the
 * version of Spark, and their collection types on the version of Scala.
 */
final class ScalaValues {
  private ScalaValues() {}

  /** Returns the fields of a case class, in the order of its constructor. */
  static List<Object> fieldsOf(Product value) {
    List<Object> fields = new ArrayList<>();
    for (int i = 0; i < value.productArity(); i++) {
      fields.add(value.productElement(i));
    }
    return fields;
  }

  /** Creates an instance of a case class. */
  static <T> T create(Class<T> type, List<?> fields) {
    try {
      return type.cast(type.getConstructors()[0].newInstance(fields.toArray()));
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  /** Returns a copy of a case class with another value in one field. */
  @SuppressWarnings("unchecked")
  static <T extends Product> T with(T value, int index, Object field) {
    List<Object> fields = fieldsOf(value);
    fields.set(index, field);
    return (T) create(value.getClass(), fields);
  }

  /** Calls a method without arguments. */
  static Object call(Object object, String method) {
    try {
      return object.getClass().getMethod(method).invoke(object);
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  /** Returns the elements of a Scala collection. */
  static List<Object> toList(Object collection) {
    List<Object> elements = new ArrayList<>();
    scala.collection.Iterator<?> iterator = ((scala.collection.Iterable<?>) collection).iterator();
    while (iterator.hasNext()) {
      elements.add(iterator.next());
    }
    return elements;
  }

  /** Returns a Scala Seq with the elements of a list. */
  static Object toSeq(List<?> elements) {
    return JavaConverters.asScalaBuffer(elements).toList();
  }

  /** Returns a copy of an immutable Scala map with one more entry. */
  static Object updated(Object map, String key, String value) {
    try {
      return scala.collection.immutable.Map.class.getMethod("updated", Object.class, Object.class)
          .invoke(map, key, value);
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  private static RuntimeException unsupported(ReflectiveOperationException e) {
    Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
    return new IllegalStateException("Spark version not supported by Firesteel's extension: " + cause, cause);
  }
}
