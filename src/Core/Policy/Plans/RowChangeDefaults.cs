using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Gives an automatic preview and rollback to the row changes of commands and Markdown runbooks, if the database allows them. A step that has
/// its own rollback, or is irreversible, runs as written.
/// </summary>
internal static class RowChangeDefaults
{
    public static Runbook Apply(CompileRequest request, IReadOnlyDictionary<string, string> inputs)
    {
        if (!request.InfersRollbacks || request.IsReadOnly || !request.Runbook.Steps.Any(IsEligible))
            return request.Runbook;
        return request.Runbook with { Steps = [.. request.Runbook.Steps.Select(step => IsEligible(step) ? AddDefaults(step) : step)] };

        bool IsEligible(RunbookStep step) =>
            step is { Database: { } name, Rollback: null or { IsAutomatic: true }, Irreversible: false, Wave: null }
            && request.Databases.GetValueOrDefault(InputSubstitution.SubstituteInputs(name, inputs)) is { AllowPreviews: true }
            && DatabaseChangeKind.IsRowChange(SqlParameterBinder.Bind(step.Command.Argv[0], _ => [""]));
    }

    /// <summary>Returns a hint to append to a missing-rollback error, with a leading space, or an empty string.</summary>
    public static string AdviseOnMissingRollback(PlannedStep step) => step.Database switch
    {
        null => "",
        { IsPostgres: true, AllowPreviews: false, Name: var name } when DatabaseChangeKind.IsRowChange(step.Command) =>
            $" For automatic rollbacks, an admin can run `cavra db edit {name} --allow-previews`.",
        _ => DatabaseChangeKind.IsRowChange(step.Command) ? "" : " If you meant a query, check the SQL for typos and invisible characters.",
    };

    private static RunbookStep AddDefaults(RunbookStep step) =>
        step with { Preview = new(step.Command, []) { IsAuto = true }, Rollback = AutomaticRollback.Command, RequiresRollback = true };
}
