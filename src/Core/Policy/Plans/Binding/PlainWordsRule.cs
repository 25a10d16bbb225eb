using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>
/// Runs a string of plain words without a shell, if policy would deny the shell. An allow-list can then name <c>systemctl</c> for root,
/// without allowing every script.
/// </summary>
internal static class PlainWordsRule
{
    /// <summary>Returns the step with argument lists, or the same instance if it needs none.</summary>
    public static RunbookStep Apply(RunbookStep step, PlannedStep bound, CompileRequest request)
    {
        if (request.Intent.RequiresShell || step is not { Terminal: null, ForEach: [] })
            return step;

        if (step.Become is not null && ToWords(step.Command) is { } command && IsDenied(PolicyQuestion.ForStep(bound, request.Profile), request))
            step = step with { Command = command };
        if (step.Rollback is { Become: not null } rollback && ToWords(rollback.Command) is { } undo
            && IsDenied(PolicyQuestion.ForRollback(bound, request.Profile)!, request))
            step = step with { Rollback = rollback with { Command = undo } };
        return step;
    }

    private static StepCommand? ToWords(StepCommand command)
    {
        if (!command.Shell || PlainCommandParser.Parse(ScriptInputFormatter.RemoveHeader(command.Argv[0])) is not { } words)
            return null;
        return words.Any(InputTemplateParser.HasTemplate) || BashFeatureFinder.IsBashBuiltin([.. words]) ? null : new() { Argv = [.. words] };
    }

    private static bool IsDenied(PolicyQuestion question, CompileRequest request) =>
        PolicyEvaluator.Evaluate(question, request.Policy).Verdict == Verdict.Deny;
}
