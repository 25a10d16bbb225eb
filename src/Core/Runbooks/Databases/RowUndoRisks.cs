using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Tells from a step's SQL whether undoing it could lose data.</summary>
internal sealed class RowUndoRisks : IUndoRiskRules
{
    /// <summary>Rows that are inserted from a query may be an archive.</summary>
    public bool MayHoldOnlyCopy(PlannedStep step)
    {
        var sql = step.Command.Argv[0];
        var tokens = SqlTokenizer.Tokenize(sql, GetEngine(step).Dialect).Items;
        var words = tokens.Where(token => token.Kind == SqlTokenKind.Word).Select(token => token.Text).ToHashSet(StringComparer.Ordinal);
        var inserts = words.Contains("insert") || sql.StartsWith("replace", StringComparison.OrdinalIgnoreCase);
        return inserts && words.Overlaps(["select", "table", "using"]);
    }

    public bool MayShareObjects(PlannedStep step, PlannedStep other) => true;

    public bool IsMaintenance(PlannedStep step)
    {
        var statements = SqlScript.Parse(step.Command, GetEngine(step), out _);
        return !statements.IsEmpty && statements.All(statement => SqlStatementAnalyzer.KeepsAllRows(statement.Text, GetEngine(step)));
    }

    public IEnumerable<string> ListWrittenPlaces(PlannedStep step) => step.ListTargets().Select(target => target.DisplayName);

    private static SqlEngine GetEngine(PlannedStep step) => step.Database?.GetEngine() ?? SqlEngines.Default;
}
