using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>Runs the connection test, and adds what will work on the host to its result.</summary>
internal static class HostTester
{
    internal static async Task<StepExecutionResult> RunAsync(StepCommandRunner commands, CommandInvocation invocation, CancellationToken token)
    {
        var result = await commands.RunAsync(invocation with { KeepsConnection = true }, token);
        if (result.Outcome != StepOutcome.Succeeded)
            return result;
        var report = await new HostScriptClient(commands, invocation).InspectAsync(invocation.Step.Planned!, "test", token);
        var notes = report.HasFailed ? ["sudo, undo and the lockout guard: not checked"] : report.GetLines("note").Select(line => line[0]).Take(3);
        var lines = notes.Select(invocation.Step.Redactor.MaskText).ToList();
        await invocation.Pump.WriteStatusAsync(string.Concat(lines.Select(line => line + "\n")));
        return result with { Detail = string.Join("; ", lines) };
    }
}
