using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Defines <c>rollback: auto</c>, which restores the objects that a step changed.</summary>
public static class AutomaticRollback
{
    /// <summary>The value of a step's <c>rollback</c> field. It is also displayed in place of a rollback command.</summary>
    public const string Keyword = AdHocCommand.AutoRollback;

    /// <summary>The <c>rollback</c> of an ad hoc command that asks, in any environment, for the one that Cavra infers in prod.</summary>
    public const string OptionalKeyword = "auto-if-possible";

    /// <summary>The rule that denies a <c>rollback: auto</c> which cannot work.</summary>
    internal const string IrreversibleRuleId = "rollback.auto-irreversible";

    internal const string Advice = "Cavra can roll it back if you set its rollback to 'auto'.";

    private const string NoRollbackMessage =
        "'rollback: auto' works only on hosts, Kubernetes clusters and databases. Add 'hosts', 'cluster: NAME' or 'database: NAME', or write a rollback command.";

    internal static readonly TextShape Shape = new(
        "Set to 'auto' to restore the files, services, Kubernetes objects or rows that the step changed.",
        32 * 1024, $"^{Keyword}$", "'auto', or a mapping such as {command: [...]}");

    internal static readonly RollbackCommand Command =
        new(new StepCommand { Argv = [Keyword] }, RunbookStep.DefaultTimeout, ["failure"]) { IsAutomatic = true };

    /// <summary>Returns why the step cannot be rolled back automatically, or null.</summary>
    internal static string? FindProblem(RunbookStep step)
    {
        if (step.Ask is not null)
            return "A manual step cannot use 'rollback: auto'. Describe its rollback with 'rollback: {ask: TEXT}'.";
        return TargetKinds.Find<IUndoRules>(step) is { } rules ? rules.FindProblem(step) : NoRollbackMessage;
    }
}
