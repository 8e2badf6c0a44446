package firesteel;

import java.lang.reflect.Field;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.optimizer.Optimizer;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.V2SessionCatalog;

/** Takes the place of Spark's own catalog behind Delta Lake's, and so sees the lookups that precede any plan. */
final class TableLookups extends V2SessionCatalog {
  /** The name that Scala gives to the optimizer's field. */
  private static final String MANAGER = "org$apache$spark$sql$catalyst$optimizer$Optimizer$$catalogManager";

  private final SparkSession session;

  private TableLookups(SparkSession session) {
    super(session.sessionState().catalog());
    this.session = session;
  }

  /**
   * Installs the class in a session while Spark builds its analyzer, which precedes any use of its catalogs. Only the
   * optimizer can provide the catalog manager at that time.
   */
  static void install(SparkSession session) {
    try {
      Object manager = Optimizer.class.getField(MANAGER).get(session.sessionState().optimizer());
      Field catalog = manager.getClass().getDeclaredField("defaultSessionCatalog");
      catalog.setAccessible(true);
      catalog.set(manager, new TableLookups(session));
    } catch (ReflectiveOperationException e) {
      throw ScalaValues.unsupported(e);
    }
  }

  @Override
  public Table loadTable(Identifier name) {
    boolean canActivate = !session.sparkContext().isStopped(); // Spark 4 never reports a stopped session as active
    if (SparkSession.getActiveSession().isEmpty() && canActivate) {
      return session.withActive(() -> loadThroughDelta(name));
    }
    new Conversions(session).prepare(name);
    return super.loadTable(name);
  }

  /**
   * Repeats a lookup from a thread that has no active session, such as one of Python's. Spark 3.5 bypasses Delta Lake's
   * catalog there, so saveAsTable would reject an append to a Delta table, and drop the table for an overwrite.
   */
  private Table loadThroughDelta(Identifier name) {
    try {
      return DeltaTables.catalogOf(session).loadTable(name);
    } catch (NoSuchTableException e) { // only Scala can throw it from this method
      return super.loadTable(name);
    }
  }
}
