using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.HostChanges.TrailingReads;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.HostChanges;

/// <summary>Decides <see cref="HostProgress.HasOnlyFailedRead"/> from what the host's shell and service manager report.</summary>
internal static class FailedReadDetector
{
    internal static StepExecutionResult Examine(CommandInvocation invocation, StepExecutionResult result)
    {
        if (invocation.Step.Planned!.HostChange is not { IsKeptAfterFailedRead: true })
            return result;
        if (result is not { Outcome: StepOutcome.Failed, Reason: StepReason.ExitCode, ProgressMarks: { } marks })
            return result;
        var call = ConnectorCallFactory.CreateCall(invocation.Step, invocation.Host, null);
        return result with { HasOnlyFailedRead = TrailingReadAnalyzer.HasOnlyFailedRead(call.Step, call.Command, marks) };
    }

    /// <summary>Treats the failure as the change's if a service that the command started is down.</summary>
    internal static StepExecutionResult CheckServices(StepExecutionResult result, HostReport recorded)
    {
        if (!result.HasOnlyFailedRead)
            return result;
        var services = recorded.GetLines("service").Select(fields => (Unit: fields[0], Verb: fields[1], State: fields[2])).ToList();
        var started = ServiceIntent.ListStarted(services.Select(service => new HostChangeItem(HostChangeItem.Service, service.Unit, service.Verb)));
        var down = services.Find(service => service.State != "active" && started.Contains(ServiceIntent.RemoveSuffix(service.Unit))).Unit;
        return down is null ? result : result with { HasOnlyFailedRead = false, Detail = $"{result.Detail}, and {down} is not running" };
    }
}
