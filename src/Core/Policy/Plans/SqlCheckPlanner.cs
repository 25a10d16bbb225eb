using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Starts ad hoc SQL with a step that checks its syntax and privileges, so that nobody is asked to approve SQL that cannot run.</summary>
public static class SqlCheckPlanner
{
    /// <summary>Returns the commands with the check, or null if they need none.</summary>
    /// <param name="plain">The plan of <paramref name="runbook"/>.</param>
    public static Runbook? AddCheck(Runbook runbook, SessionPlan plain)
    {
        // A command for another target could create what the SQL needs.
        if (runbook.Steps.Select(step => step.Database).Distinct(StringComparer.Ordinal).ToList() is not [{ } database])
            return null;
        // A grant is asked for once, and the check would slow down every read that it covers.
        if (plain.GrantScope is not null)
            return null;
        // One invalid query must not stop a batch of reads.
        if (plain.Steps.Length > 1 && plain.Steps.All(step => step.IsProvenReadOnly))
            return null;
        var approved = plain.Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.StepNumbers).Select(number => plain.Steps[number - 1]);
        if (approved.All(step => step.Preview is not null || SqlScript.IsCheck(step.Command)))
            return null;
        var check = new RunbookStep
        {
            Name = "Check syntax and privileges",
            StepId = SqlScript.PrecheckStepId,
            Connector = PlannedDatabase.ConnectorName,
            Database = database,
            Command = new() { Argv = [SqlScript.PrecheckCommand] },
            Timeout = DatabaseStepFields.DefaultTimeout,
        };
        return runbook with { Steps = [check, .. runbook.Steps] };
    }

    /// <summary>Returns whether the check runs before anyone is asked, and changes no approval.</summary>
    public static bool IsFree(SessionPlan plain, SessionPlan withCheck) =>
        withCheck.Gates.All(gate => gate.Automatic || gate.BeforeStep > 1) && CommandDiffPlanner.HasSameApprovals(plain, withCheck);
}
