package firesteel;

import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.execution.datasources.parquet.ParquetFileFormat;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/** Rejects a column that a Delta table would store differently than a Parquet table of stock Spark. */
final class ColumnTypes {
  private ColumnTypes() {}

  /** Checks the query of a new table. Delta Lake 3 would save a column of the type void, and fail to read it. */
  static void checkNewTable(LogicalPlan query) {
    for (StructField column : query.schema().fields()) {
      if (!new ParquetFileFormat().supportDataType(column.dataType())) {
        throw new IllegalArgumentException("Column type not supported: " + column.name() + " has the type "
            + column.dataType().sql() + ". Cast it to a type that Parquet supports.");
      }
    }
  }

  /**
   * Checks an analyzed insert by position. Stock Spark also assigns the fields of a struct by position. If Delta Lake
   * has not renamed them by now, it assigns them by name.
   */
  static void checkFieldOrder(V2WriteCommand write, SQLConf conf) {
    LogicalPlan table = (LogicalPlan) write.table();
    for (StructField column : write.query().schema().fields()) {
      checkColumn(column, table.schema(), conf);
    }
  }

  private static void checkColumn(StructField column, StructType table, SQLConf conf) {
    int position = positionOf(column.name(), table, conf);
    if (position < 0) { // Delta Lake adds it, or reports it
      return;
    }
    DataType given = column.dataType();
    DataType stored = table.fields()[position].dataType();
    if (reordersFields(given, stored, conf)) {
      throw new IllegalArgumentException("Struct fields in another order: the column " + column.name()
          + " has the type " + stored.sql() + ", and the query has " + given.sql() + ". Select the fields in the "
          + "table's order. " + DefaultFormat.MANUAL);
    }
  }

  /** Reports whether a struct at any depth has a field that the stored type has at another position. */
  private static boolean reordersFields(DataType given, DataType stored, SQLConf conf) {
    if (given instanceof ArrayType && stored instanceof ArrayType) {
      return reordersFields(((ArrayType) given).elementType(), ((ArrayType) stored).elementType(), conf);
    }
    if (given instanceof MapType && stored instanceof MapType) {
      return reordersFields(((MapType) given).keyType(), ((MapType) stored).keyType(), conf)
          || reordersFields(((MapType) given).valueType(), ((MapType) stored).valueType(), conf);
    }
    if (!(given instanceof StructType) || !(stored instanceof StructType)) {
      return false;
    }
    StructField[] givenFields = ((StructType) given).fields();
    StructField[] storedFields = ((StructType) stored).fields();
    for (int i = 0; i < givenFields.length; i++) {
      int position = positionOf(givenFields[i].name(), (StructType) stored, conf);
      if (position < 0) {
        continue;
      }
      if (position != i || reordersFields(givenFields[i].dataType(), storedFields[i].dataType(), conf)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the position of a field, or -1. */
  private static int positionOf(String name, StructType struct, SQLConf conf) {
    String[] names = struct.fieldNames();
    for (int i = 0; i < names.length; i++) {
      if ((Boolean) conf.resolver().apply(name, names[i])) {
        return i;
      }
    }
    return -1;
  }
}
