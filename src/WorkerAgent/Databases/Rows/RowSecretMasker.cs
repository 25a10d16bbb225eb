using System.Text.RegularExpressions;
using Cavra.Actors.Redaction;
using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Masks password hashes and tokens in the rows that people see, and says whether they change. Saved rows and digests keep them.</summary>
internal sealed partial class RowSecretMasker : IDisposable
{
    private const string Mask = "***";
    private const int MinScannedLength = 16;

    private readonly Redactor _redactor = new(RedactionRules.BuiltIn);
    private readonly RowTable _table;

    /// <summary>Null for a column whose type holds no secrets.</summary>
    private readonly Predicate<string>?[] _isSecret;

    /// <summary>In a table of settings, the columns with their names and values.</summary>
    private readonly int _nameColumn;
    private readonly int _valueColumn;

    internal RowSecretMasker(RowTable table)
    {
        _table = table;
        _isSecret = Array.ConvertAll(table.Columns, column => CanHoldSecret(column) ? SecretCellClassifier.ForName(table.Root, column.Name) : null);
        _nameColumn = Array.FindIndex(table.Columns, column => SettingNameRegex().IsMatch(column.Name));
        _valueColumn = Array.FindIndex(table.Columns, column => SettingValueRegex().IsMatch(column.Name));
    }

    public void Dispose() => _redactor.Dispose();

    /// <summary>Returns the row with the given columns masked.</summary>
    internal RowChange Apply(RowChange row, IEnumerable<int> columns)
    {
        var masked = row with { Old = row.Old?.ToArray(), New = row.New?.ToArray() };
        foreach (var column in columns.Where(column => _isSecret[column] is not null))
        {
            // Otherwise a weak new value would show next to a masked one.
            var isSecret = row.Sides.Any(side => IsSecret(side, column));
            foreach (var side in masked.Sides)
                side[column] = MaskValue(side[column], isSecret);
            if (masked is { Old: not null, New: { } shown } && shown[column] != row.New![column])
                shown[column] += row.HasChanged(column) ? " (changed)" : " (unchanged)";
        }

        return masked;
    }

    private static bool CanHoldSecret(RowColumn column) => !column.IsTime && !NumberTypeRegex().IsMatch(column.Type);

    private bool IsSecret(string?[] row, int column)
    {
        if (row[column] is not { } value || RowChange.IsGenerated(value))
            return false;
        var setting = column == _valueColumn && _nameColumn >= 0 ? row[_nameColumn] : null;
        return _isSecret[column]!(value) || (setting is not null && SecretCellClassifier.ForName(_table.Root, setting)(value));
    }

    private string? MaskValue(string? value, bool isSecret)
    {
        if (string.IsNullOrEmpty(value) || RowChange.IsGenerated(value))
            return value;
        if (isSecret)
            return Mask;
        return value.Length < MinScannedLength ? value : _redactor.MaskText(value);
    }

    [GeneratedRegex(@"^((tiny|small|medium|big)?int(eger)?|numeric|decimal|float|double|real|boolean|bit|enum|year)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex NumberTypeRegex();

    [GeneratedRegex("^((meta|option|setting|config)_?)?(key|name)$", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex SettingNameRegex();

    [GeneratedRegex("^((meta|option|setting|config)_?)?value$", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex SettingValueRegex();
}
