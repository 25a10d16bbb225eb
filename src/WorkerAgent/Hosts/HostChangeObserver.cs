using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>
/// Finds out whether a failed command with a written rollback changed anything. That is possible only if every effect of the command is known,
/// and the host shows its targets. In any other case, the rollback runs.
/// </summary>
internal static class HostChangeObserver
{
    private const int MaxRequestLength = 32 * 1024;

    internal static async Task<StepExecutionResult> RunAsync(
        StepCommandRunner commands, CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Step.Command.Edit is { } edit)
            return await FileEditRunner.RunAsync(commands, invocation, edit, cancellationToken);
        if (CreateRequest(invocation) is not { } request)
            return await commands.RunAsync(invocation, cancellationToken);
        var client = new HostScriptClient(commands, invocation);
        var before = await client.SendAsync(request, cancellationToken);
        if (before.Result is { Outcome: StepOutcome.NotRun, Reason: StepReason.Unreachable or StepReason.HostKeyChanged })
            return before.Result;
        var result = await commands.RunAsync(invocation, cancellationToken);
        if (!HasFailedByItself(result) || before.HasFailed || before.GetValue("token") is not { } state)
            return result;
        var after = await client.SendAsync(request, cancellationToken);
        return result with { IsUnchanged = !after.HasFailed && after.GetValue("token") == state };
    }

    /// <summary>A command that was stopped may have left a job with systemd, which changes the host later.</summary>
    internal static bool HasFailedByItself(StepExecutionResult result) =>
        result is { Outcome: StepOutcome.Failed, Reason: StepReason.ExitCode or StepReason.ExpectationFailed };

    private static string? CreateRequest(CommandInvocation invocation)
    {
        if (invocation is not { Host: { } host, Step: { IsRollback: false, IsPreview: false, Planned: { Rollback: not null } planned } step })
            return null;
        var effects = HostCommandAnalyzer.Analyze(planned, ConnectorCallFactory.CreateCall(step, host, null).Command);
        if (effects.Problem is not null || effects.Operations.Any(IsInvisible))
            return null;
        var request = string.Join('\n', effects.Operations.SelectMany(ListTargets).Distinct(StringComparer.Ordinal));
        return request.Length is > 0 and <= MaxRequestLength ? request : null;
    }

    private static bool IsInvisible(HostOperation operation) => operation is { Kind: Service, Name: "daemon-reload" }
        || operation.Target.Split('/') is ["", "proc" or "sys" or "dev", ..];

    private static IEnumerable<string> ListTargets(HostOperation operation)
    {
        if (operation.Kind == Service)
            yield return $"service\t{operation.Target}\t{operation.Name}";
        var aspect = operation.Kind is Write or Copy or Touch ? "content" : "identity";
        foreach (var item in HostChangeItems.ListSaved(operation).Where(item => item.IsChangedPath))
        {
            yield return $"{aspect}\t{item.Target}";
            if (item.Name.Length > 0)
                yield return $"{aspect}\t{item.Target}/{item.Name}";
        }
    }
}
