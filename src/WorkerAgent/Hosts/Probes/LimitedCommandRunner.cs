using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Runs a step's command so that its limited calls affect only their approved matches.</summary>
internal static class LimitedCommandRunner
{
    internal static async Task<StepExecutionResult> RunAsync(
        StepCommandRunner commands, CommandInvocation invocation, HostMatches approved, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var limited = ProbeScript.CreateLimitedStep(step.Planned!);
        var keys = new SecretVariable(ProbeScript.ApprovedVariable, approved.FormatApprovedKeys());
        var execution = step with { Planned = limited, Command = limited.Command, SecretEnvironment = step.SecretEnvironment.Add(keys) };
        var result = await commands.RunAsync(invocation with { Step = execution, Purpose = CertifiedCall.Limited }, cancellationToken);
        return result is { Outcome: StepOutcome.Failed, Reason: StepReason.Timeout or StepReason.Cancelled } && SurvivesStop(step, approved)
            ? result with { Outcome = StepOutcome.Unknown, Detail = "the step was stopped, but the host will finish any running package change" }
            : result;
    }

    private static bool SurvivesStop(StepExecution step, HostMatches approved)
    {
        var calls = HostCommandAnalyzer.ReadMatches(step.Planned!.HostChange!.Probe!).Calls;
        return approved.Lists.Any(list => list.Enforcement == MatchEnforcement.Limited && calls[list.Call].SurvivesStop);
    }
}
