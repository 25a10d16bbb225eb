using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Decides <see cref="HostProgress.HasOnlyFailedRead"/> from what the host's shell and service manager report.</summary>
internal static class FailedReadDetector
{
    internal static StepExecutionResult Examine(CommandInvocation invocation, StepExecutionResult result)
    {
        if (invocation.Step.Planned!.HostChange is not { IsKeptAfterFailedRead: true })
            return result;
        if (result is not { Outcome: not StepOutcome.NotRun, Reason: StepReason.ExitCode or StepReason.Timeout, ProgressMarks: { } marks })
            return result;
        var call = ConnectorCallFactory.CreateCall(invocation.Step, invocation.Host, null);
        if (!TrailingReadAnalyzer.HasOnlyFailedRead(call.Step, call.Command, marks))
            return result;
        if (result.Reason == StepReason.Timeout && TrailingReadAnalyzer.IsFollowing(call.Command, marks))
            return result with { Outcome = StepOutcome.Succeeded, Reason = null, Detail = null, ExitCode = 0 };
        // A host cannot confirm the end of another user's process, but nothing can race with a read.
        return result with { Outcome = StepOutcome.Failed, HasOnlyFailedRead = true };
    }

    /// <summary>Names the services that a failed command has left down instead of starting them, or returns null.</summary>
    internal static string? DescribeOutage(StepExecutionResult result, HostReport recorded)
    {
        if (result is not { Outcome: StepOutcome.Failed, Reason: StepReason.ExitCode or StepReason.Timeout })
            return null;
        var services = recorded.GetLines("service").Select(fields => (Unit: fields[0], Verb: fields[1], State: fields[2])).ToList();
        var started = ServiceIntent.ListStarted(services.Select(service => new HostChangeItem(HostChangeItem.Service, service.Unit, service.Verb)));
        var down = services.Where(service => service.State != "active" && started.Contains(ServiceIntent.RemoveSuffix(service.Unit)))
            .Select(service => service.Unit).Distinct(StringComparer.Ordinal).ToList();
        if (down.Count == 0)
            return null;
        return $"{string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} down";
    }
}
