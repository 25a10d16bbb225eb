using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Validation;

/// <summary>Suggests <c>become</c> for a read inside <c>sudo sh -c</c>, which policy treats as a change.</summary>
internal static class SudoShellAdvisor
{
    /// <summary>Returns a sentence with a leading space for a refusal, or an empty string.</summary>
    public static string Advise(PlannedStep step, CompileRequest request)
    {
        if (step is not { Hosts.IsDefaultOrEmpty: false, Become: null })
            return "";
        var commands = PolicyQuestion.ForStep(step, request.Profile).AnalyzeCommand(request.Policy).Commands;
        if (!commands.Any(command => command is { Program: "sh" or "bash", BecomeUser: not null }))
            return "";
        var effects = HostCommandAnalyzer.Analyze(step, step.Command, request.Policy.Tools);
        if (effects.Problem is not null || effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory))
            return "";
        return " Policy treats a shell under sudo as a change. Set become: USER on the step and remove 'sudo sh -c' to run it as a read.";
    }
}
