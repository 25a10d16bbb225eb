using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Joins the row changes at the start of a request into one transaction, so that one preview and one approval cover them.</summary>
public static class RowChangeJoiner
{
    public static AdHocCommand Join(AdHocCommand command, IReadOnlyDictionary<string, InventoryDatabase> databases)
    {
        if (command.Database is not { } name || databases.GetValueOrDefault(name) is not { AllowPreviews: true } database)
            return command;
        while (!command.Then.IsDefaultOrEmpty && JoinTexts(command, command.Then[0], database) is { } text)
            command = command with { Text = text, Then = command.Then.RemoveAt(0) };
        return command;
    }

    private static string? JoinTexts(AdHocCommand first, AdHocCommand second, InventoryDatabase database)
    {
        var engine = database.GetEngine();
        if (!HasDefaults(first) || !HasDefaults(second) || first.Database != second.Database || first.Timeout != second.Timeout)
            return null;
        var earlier = ListStatements(first, engine);
        var later = ListStatements(second, engine);
        if (earlier.Count == 0 || later.Count == 0)
            return null;
        // A setting such as search_path must not reach a command that was written without it.
        var repeated = later.TakeWhile(engine.Rows.IsSetting);
        if (earlier.Except(repeated, StringComparer.Ordinal).Any(engine.Rows.CanChangeMeaning))
            return null;
        var text = SqlScript.JoinTexts(earlier.Concat(later));
        var planned = new StepCommand { Argv = [engine.Scripts.NormalizeQuotes(text)] };
        return text.Length <= AdHocCommand.MaxSqlLength && RowChangeDetector.IsRowChange(planned, database.Url) ? text : null;
    }

    private static bool HasDefaults(AdHocCommand command) =>
        command is { Rollback: null or AutomaticRollback.Keyword, NoRollback: null, MaxRows: null, Secrets: null, Copy: null }
            and { Hosts.IsDefaultOrEmpty: true, Become: null, Cluster: null, Namespace: null };

    private static List<string> ListStatements(AdHocCommand command, SqlEngine engine) =>
        [.. SqlScript.Parse(new() { Argv = [command.Text] }, engine, out _).Select(statement => statement.Text)];
}
