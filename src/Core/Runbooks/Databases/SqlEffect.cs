using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>What policy knows about the effect of a database step. Null stands for unknown.</summary>
public sealed record SqlEffect(long? Rows, ImmutableArray<string>? Tables)
{
    private const int MaxTablesLength = 2000;

    /// <summary>Formats the output of an automatic preview, to which the approval is bound.</summary>
    /// <param name="tables">The names of the changed tables, without their schemas.</param>
    public static string Format(string digest, long rows, IEnumerable<string> tables)
    {
        var names = string.Join(',', tables.Select(Uri.EscapeDataString).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        return string.Create(CultureInfo.InvariantCulture, $"{digest};{rows};{(names.Length > MaxTablesLength ? "*" : names)}");
    }

    public static SqlEffect ForStep(PlannedStep step)
    {
        if (step.Database is not { } database || SqlScript.IsCheck(step.Command))
            return new(0, []);
        if (database.IsDump)
            return new(0, null);
        var named = step.Undo is null ? FindNamedTables(step, database.GetEngine()) : [];
        if (!database.CanWrite || step.Outputs is { IsDefault: false } and [{ Ignore.IsDefault: false }])
            return new(0, named);
        if (step.Preview is not { IsAuto: true } preview)
            return new(database.MaxRows, named);
        // Requirements are evaluated again when the preview has run, and the step cannot start earlier.
        if (step.Values.IsDefault || step.Values.FirstOrDefault(value => value.Name == preview.Found) is not { } found)
            return new(0, named);
        if (found.Value.Split(';') is not [_, var count, var tables] || !long.TryParse(count, CultureInfo.InvariantCulture, out var rows))
            return new(null, null);
        var changed = tables.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(name => Uri.UnescapeDataString(name).ToLowerInvariant());
        return new(rows, tables == "*" || named is null ? null : [.. named.Value.Union(changed, StringComparer.Ordinal)]);
    }

    private static ImmutableArray<string>? FindNamedTables(PlannedStep step, SqlEngine engine)
    {
        StepCommand[] commands = step.Rollback is { Automatic: false } rollback ? [step.Command, rollback.Command] : [step.Command];
        var lists = commands.SelectMany(command => SqlScript.Parse(command, engine, out _))
            .Select(statement => SqlTableFinder.FindTables(statement.Text, engine.Dialect)).ToList();
        return lists.Contains(null) ? null : [.. lists.SelectMany(list => list!).Distinct(StringComparer.Ordinal)];
    }
}
