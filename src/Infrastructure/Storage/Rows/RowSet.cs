using Npgsql;
using NpgsqlTypes;

namespace Cavra.Actors.Storage.Rows;

/// <summary>
/// Collects rows of one kind as column arrays, which PostgreSQL expands with <c>unnest</c>. Each column is one parameter, so the SQL text
/// does not depend on the number of rows. Subclasses declare their columns in the constructor. Instances are reused across batches.
/// </summary>
internal abstract class RowSet<TRow>
{
    private readonly List<Column> _columns = [];

    internal int Count { get; private set; }

    internal IEnumerable<string> Names => _columns.Select(c => c.Name);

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
        foreach (var column in _columns) parameters.Add(column.Parameter());
    }

    /// <summary>
    /// Returns SQL such as <c>(SELECT unnest($1::bigint[]), unnest($2::text[])) AS e(session_id, event_type)</c>, and advances
    /// <paramref name="next"/> to the next free parameter number. Avoids <c>unnest</c> in <c>FROM</c>, which makes PostgreSQL materialize
    /// each array first.
    /// </summary>
    internal string Unnest(string alias, ref int next)
    {
        var arrays = new StringBuilder();
        foreach (var column in _columns)
            arrays.Append(arrays.Length > 0 ? ", " : "").Append("unnest($").Append(next++).Append("::").Append(column.Type).Append("[])");
        return $"(SELECT {arrays}) AS {alias}({string.Join(", ", Names)})";
    }

    protected void Text(string name, Func<TRow, string?> value) => Own(name, "text", NpgsqlDbType.Text, value);

    protected void Bigint(string name, Func<TRow, long> value) => Own(name, "bigint", NpgsqlDbType.Bigint, value);

    protected void Bigint(string name, Func<TRow, long?> value) => Own(name, "bigint", NpgsqlDbType.Bigint, value);

    protected void Integer(string name, Func<TRow, int> value) => Own(name, "integer", NpgsqlDbType.Integer, value);

    protected void Integer(string name, Func<TRow, int?> value) => Own(name, "integer", NpgsqlDbType.Integer, value);

    protected void Boolean(string name, Func<TRow, bool> value) => Own(name, "boolean", NpgsqlDbType.Boolean, value);

    protected void Instant(string name, Func<TRow, DateTimeOffset> value) =>
        Own(name, "timestamptz", NpgsqlDbType.TimestampTz, row => value(row).UtcDateTime);

    protected void Instant(string name, Func<TRow, DateTimeOffset?> value) =>
        Own(name, "timestamptz", NpgsqlDbType.TimestampTz, row => value(row)?.UtcDateTime);

    protected void Bytes(string name, Func<TRow, byte[]?> value) => Own(name, "bytea", NpgsqlDbType.Bytea, value);

    private void Own<T>(string name, string type, NpgsqlDbType element, Func<TRow, T> value) =>
        _columns.Add(new Column<T>(name, type, element, value));

    private abstract class Column(string name, string type)
    {
        internal string Name { get; } = name;

        internal string Type { get; } = type;

        internal abstract void Add(TRow row);

        internal abstract NpgsqlParameter Parameter();

        internal abstract void Clear();
    }

    private sealed class Column<T>(string name, string type, NpgsqlDbType element, Func<TRow, T> value) : Column(name, type)
    {
        private readonly List<T> _values = [];
        private readonly NpgsqlParameter<T[]> _parameter = new() { NpgsqlDbType = NpgsqlDbType.Array | element };

        internal override void Add(TRow row) => _values.Add(value(row));

        // Reuse the parameter across batches, because it caches its type converter. Create a new one only if a second statement in the same
        // batch needs it.
        internal override NpgsqlParameter Parameter()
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
