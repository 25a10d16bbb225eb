using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Keeps the cells that a step's outputs name. If several results have the column, the last one is used.</summary>
internal sealed class SqlColumnCollector(IEnumerable<string> names)
{
    private const int MaxCells = 1000;

    private readonly HashSet<string> _names = new(names, StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Column> _columns = new(StringComparer.OrdinalIgnoreCase);
    private List<Column> _current = [];

    internal void StartTable(ImmutableArray<SqlResultColumn> columns)
    {
        _current = [.. columns.Index().Where(column => _names.Contains(column.Item.Name)).Select(column => new Column(column.Index))];
        foreach (var column in _current)
            _columns[columns[column.Index].Name] = column;
    }

    internal void AddRow(string?[] row)
    {
        foreach (var column in _current.Where(column => column.Cells.Count <= MaxCells))
            column.Cells.Add(row[column.Index]);
    }

    internal void MarkTruncated() => _current.ForEach(column => column.IsTruncated = true);

    internal string? ExtractValue(StepOutputRule rule, Func<string, string> mask, out string? problem)
    {
        if (_columns.GetValueOrDefault(rule.Column!) is not { } column)
            problem = $"the result has no column {rule.Column}";
        else if (column.IsTruncated)
            problem = "the result was truncated at the database's limit";
        else
            return StepOutputReader.ExtractCells(rule, column.Cells.ConvertAll(cell => cell is null ? null : mask(cell)), out problem);
        return null;
    }

    private sealed class Column(int index)
    {
        public int Index { get; } = index;

        public List<string?> Cells { get; } = [];

        public bool IsTruncated { get; set; }
    }
}
