using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Previews the rows of a change before the approval. Other SQL is only checked for its syntax and privileges.</summary>
internal sealed class SqlPreviewPlanner : IPreviewPlanner
{
    private static readonly StepCommand CheckCommand = new() { Argv = [SqlScript.PrecheckCommand] };

    /// <summary>The check reads the whole file to count its rows.</summary>
    private static readonly TimeSpan ImportCheckTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the numbered step that checks all SQL of a request with <c>"diff": true</c> before the first command, or null.</summary>
    /// <param name="plan">The plan of <paramref name="commands"/> without that step.</param>
    public static RunbookStep? CreateCheckStep(ImmutableArray<RunbookStep> commands, SessionPlan plan)
    {
        // A command for another target could create what the SQL needs.
        if (commands.Select(step => step.Database).Distinct(StringComparer.Ordinal).ToList() is not [{ } database])
            return null;

        // A grant is approved only once, but the check would slow down every read that it covers.
        if (plan.GrantScope is not null)
            return null;

        // One invalid query must not stop a batch of reads.
        if (plan.Steps.Length > 1 && plan.Steps.All(step => step.IsProvenReadOnly))
            return null;
        if (plan.ListApprovedSteps().All(step => step.Preview is not null || SqlScript.IsCheck(step.Command)))
            return null;
        return new()
        {
            Name = "Check syntax and privileges",
            StepId = SqlScript.PrecheckStepId,
            Connector = PlannedDatabase.ConnectorName,
            Database = database,
            Command = CheckCommand,
            Timeout = commands.Any(step => step.Copy is { IsImport: true }) ? ImportCheckTimeout : DatabaseStepFields.DefaultTimeout,
        };
    }

    public bool CanBind(PlannedStep step, RunbookStep source, PreviewContext context) => context.CanBindSingleTarget(step, source)
        && context.EarlierChanges.All(earlier => IsIndependent(step, earlier))
        && !RowChangeDetector.SelectsByClock(step);

    public bool ChecksRead(PlannedStep step) => step.Database is { IsDump: true };

    public PlannedStep? PlanPreview(PlannedStep step, PreviewContext context)
    {
        var isSchemaKnown = !context.IsEstimate || context.EarlierChanges.All(KeepsSchema);
        if (CanShowRows(step) && context.CanRead(step.Command))
            return step with { Inspection = new() { Command = step.Command, IsBinding = isSchemaKnown } };
        if (!context.IsEstimate || SqlScript.IsCheck(step.Command) || !context.CanRead(CheckCommand))
            return null;
        return step with { Inspection = new() { Command = CheckCommand, IsBinding = isSchemaKnown } };
    }

    /// <summary>Only a step with a number receives secret values.</summary>
    private static bool CanShowRows(PlannedStep step) => step is { Database: { Secrets: null, IsDump: false }, Loop: null }
        && step.Credentials.All(use => use.SealedValue is null)
        && RowChangeDetector.CanTryUnasked(step);

    /// <summary>A command for another kind of target can reach the database by its own means.</summary>
    private static bool IsIndependent(PlannedStep step, PlannedStep earlier) =>
        !earlier.IsChange || (earlier.Database is { } other && other.Name != step.Database!.Name && other.Url != step.Database.Url);

    private static bool KeepsSchema(PlannedStep step) => step.Database?.GetEngine().Rows.KeepsSchema(step.Command) == true;
}
