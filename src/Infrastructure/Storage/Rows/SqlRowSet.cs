using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.Storage.Rows;

/// <summary>
/// Collects rows of one kind as column arrays, which PostgreSQL expands with <c>unnest</c>. Each column is one parameter, so the SQL text
/// does not depend on the number of rows. Subclasses declare their columns in the constructor. Instances are reused across batches.
/// </summary>
internal abstract class SqlRowSet<TRow>
{
    private readonly List<RowSetColumn> _columns = [];

    internal int Count { get; private set; }

    internal IEnumerable<string> ColumnNames => _columns.Select(c => c.Name);

    internal void Clear()
    {
        Count = 0;
        foreach (var column in _columns) column.Clear();
    }

    internal void Add(TRow row)
    {
        foreach (var column in _columns) column.Add(row);
        Count++;
    }

    internal void AddParameters(NpgsqlParameterCollection parameters)
    {
        foreach (var column in _columns) parameters.Add(column.GetArrayParameter());
    }

    /// <summary>
    /// Returns SQL such as <c>(SELECT unnest($1::bigint[]), unnest($2::text[])) AS e(session_id, event_type)</c>, and advances
    /// <paramref name="nextParameter"/> to the next free parameter number. Avoids <c>unnest</c> in <c>FROM</c>, which makes PostgreSQL materialize
    /// each array first.
    /// </summary>
    internal string BuildUnnestSql(string alias, ref int nextParameter)
    {
        var arrays = new StringBuilder();
        foreach (var column in _columns)
            arrays.Append(arrays.Length > 0 ? ", " : "").Append("unnest($").Append(nextParameter++).Append("::").Append(column.Type).Append("[])");
        return $"(SELECT {arrays}) AS {alias}({string.Join(", ", ColumnNames)})";
    }

    protected void AddTextColumn(string name, Func<TRow, string?> value) => AddColumn(name, "text", NpgsqlDbType.Text, value);

    protected void AddBigintColumn(string name, Func<TRow, long> value) => AddColumn(name, "bigint", NpgsqlDbType.Bigint, value);

    protected void AddBigintColumn(string name, Func<TRow, long?> value) => AddColumn(name, "bigint", NpgsqlDbType.Bigint, value);

    protected void AddIntegerColumn(string name, Func<TRow, int> value) => AddColumn(name, "integer", NpgsqlDbType.Integer, value);

    protected void AddIntegerColumn(string name, Func<TRow, int?> value) => AddColumn(name, "integer", NpgsqlDbType.Integer, value);

    protected void AddBooleanColumn(string name, Func<TRow, bool> value) => AddColumn(name, "boolean", NpgsqlDbType.Boolean, value);

    protected void AddTimestampColumn(string name, Func<TRow, DateTimeOffset> value) =>
        AddColumn(name, "timestamptz", NpgsqlDbType.TimestampTz, row => value(row).UtcDateTime);

    protected void AddTimestampColumn(string name, Func<TRow, DateTimeOffset?> value) =>
        AddColumn(name, "timestamptz", NpgsqlDbType.TimestampTz, row => value(row)?.UtcDateTime);

    protected void AddBytesColumn(string name, Func<TRow, byte[]?> value) => AddColumn(name, "bytea", NpgsqlDbType.Bytea, value);

    private void AddColumn<T>(string name, string type, NpgsqlDbType elementType, Func<TRow, T> value) =>
        _columns.Add(new TypedRowSetColumn<T>(name, type, elementType, value));

    private abstract class RowSetColumn(string name, string type)
    {
        internal string Name { get; } = name;

        internal string Type { get; } = type;

        internal abstract void Add(TRow row);

        internal abstract NpgsqlParameter GetArrayParameter();

        internal abstract void Clear();
    }

    private sealed class TypedRowSetColumn<T>(string name, string type, NpgsqlDbType elementType, Func<TRow, T> value) : RowSetColumn(name, type)
    {
        private readonly List<T> _values = [];
        private readonly NpgsqlParameter<T[]> _parameter = new() { NpgsqlDbType = NpgsqlDbType.Array | elementType };

        internal override void Add(TRow row) => _values.Add(value(row));

        // Reuse the parameter across batches, because it caches its type converter. Create a new one only if a second statement in the same
        // batch needs it.
        internal override NpgsqlParameter GetArrayParameter()
        {
            var parameter = _parameter.Collection is null ? _parameter : new() { NpgsqlDbType = _parameter.NpgsqlDbType };
            parameter.TypedValue = [.. _values];
            return parameter;
        }

        internal override void Clear()
        {
            _values.Clear();
            (_parameter.Collection, _parameter.TypedValue) = (null, []);
        }
    }
}
