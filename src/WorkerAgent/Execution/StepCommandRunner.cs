using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Execution.Piping;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Hosts.Copying;
using Cavra.Actors.WorkerAgent.Hosts.Probes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs a step's command once: starts it, supervises it, and then saves its artifacts and releases its connection.</summary>
internal sealed class StepCommandRunner
{
    /// <summary>The maximum number of hosts from other batches that one process can ask to reach.</summary>
    private const int MaxDelegateHosts = 250;

    private readonly SshConnectionPool _connections;
    private readonly CommandStarter _starter;
    private readonly CommandSupervisor _supervisor;
    private readonly ArtifactCollector _artifacts;
    private readonly TimeProvider _time;

    /// <param name="targets">Resolves the network destinations that the process may reach.</param>
    /// <param name="label">Identifies this worker's sandboxes on the machine.</param>
    internal StepCommandRunner(ISandboxLauncher launcher, NetworkTargetResolver targets, TimeProvider time, string label)
    {
        var stopper = new CommandStopper(time);
        _time = time;
        KnownNeeds = new(time);
        _connections = new SshConnectionPool(launcher, time);
        _starter = new CommandStarter(launcher, targets, _connections, new SandboxRequestFactory(label), time);
        _supervisor = new CommandSupervisor(stopper, time);
        _artifacts = new ArtifactCollector(new RemoteArtifactReader(_starter, stopper));
    }

    internal HostNeedsTracker KnownNeeds { get; }

    /// <summary>Runs the step's command on one host or on the worker.</summary>
    internal async Task<StepExecutionResult> RunAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        // Each repetition adds one of the two needs.
        while (true)
        {
            invocation = invocation with { Needs = invocation.Needs | KnownNeeds.GetNeeds(invocation.Host) };
            var result = await RunOnceAsync(invocation, cancellationToken);
            if (cancellationToken.IsCancellationRequested || !KnownNeeds.ShouldRepeat(invocation, result))
                return result;
        }
    }

    private Task<StepExecutionResult> RunOnceAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        invocation.Step.Planned?.Copy switch
        {
            null when invocation is { Purpose: null, Step.ApprovedPreview: HostMatches { HasLimits: true } approved } =>
                LimitedCommandRunner.RunAsync(this, invocation, approved, cancellationToken),
            null => RunProcessAsync(invocation with { Step = AddCarriedSecrets(invocation.Step, invocation.Host) }, cancellationToken),
            { IsFolder: true } => RunProcessAsync(invocation, cancellationToken),
            { Upload: { } file } => new UploadSender(invocation, file, _time).RunAsync(RunProcessAsync, cancellationToken),
            _ => new DownloadReceiver(invocation, _time).RunAsync(RunProcessAsync, cancellationToken),
        };

    /// <summary>
    /// Runs the command for several hosts in one process that reports a result per host. A sandbox's network and certificates are fixed
    /// when it starts, so a process that needs hosts of other batches names them and is started again.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, StepExecutionResult>> RunOnMultipleHostsAsync(
        CommandInvocation invocation, ImmutableArray<PlannedHost> hosts, CancellationToken cancellationToken)
    {
        using var lines = new MultiHostOutputReader(invocation.Step, hosts, invocation.Pump);
        var result = await RunProcessAsync(invocation with { HostOutputReader = lines }, cancellationToken);
        if (lines.NeededHosts is not { IsEmpty: false } needed)
            return lines.GetHostResults(result);
        if (needed.Length > MaxDelegateHosts)
            return lines.GetHostResults(StepExecutionResult.CreateNotRun(StepReason.ExitCode,
                $"the playbook delegates tasks to {needed.Length} hosts in other rollout waves, but the limit is {MaxDelegateHosts}. "
                + "Set 'rollout: {at_once: 100%}' on the step"));
        using var restarted = new MultiHostOutputReader(invocation.Step, hosts, invocation.Pump) { DelegateHosts = needed };
        return restarted.GetHostResults(await RunProcessAsync(invocation with { HostOutputReader = restarted }, cancellationToken));
    }

    /// <inheritdoc cref="CommandStarter.CreateTunneledTargetAsync"/>
    internal Task<PinnedNetworkTarget> CreateTunneledTargetAsync(CommandInvocation invocation, PlannedHost server, CancellationToken token) =>
        _starter.CreateTunneledTargetAsync(invocation, server, token);

    /// <summary>Closes the host connections that a session has kept open.</summary>
    /// <param name="workFolder">The session's work folder, which identifies its connections.</param>
    internal Task CloseConnectionsAsync(string workFolder) => _connections.CloseSessionConnectionsAsync(workFolder);

    private static StepExecution AddCarriedSecrets(StepExecution step, PlannedHost? host) => step.ShellState is { } state
        ? step with { SecretEnvironment = [.. step.SecretEnvironment, .. state.GetSecretVariables(host?.Name ?? ShellStates.Worker)] }
        : step;

    /// <summary>A preview is followed by its step, a guard by its verdict, and a failed command may be retried.</summary>
    private static bool ShouldKeepConnection(StepExecution step, PlannedHost host, StepExecutionResult result) =>
        step.IsPreview || step.Planned?.Guard is not null || (result.Outcome != StepOutcome.Succeeded && step.Planned!.MaxRetries > 0)
        || step.ConnectionDemand?.IsNeededAfter(host.Name, step.Planned!.Number, step.IsRollback) != false;

    private async Task<StepExecutionResult> RunProcessAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        using var scratch = new ScratchDirectory();
        using var input = new PipedInputFeeder();
        var (started, failure) = await _starter.StartAsync(invocation, scratch, input, cancellationToken);
        if (started is null)
            return failure!;
        var step = invocation.Step;
        var isLocalStep = invocation is { Host: null, HostOutputReader: null, Step: { IsRollback: false, Planned: not null } };
        var leftovers = isLocalStep ? new LeftoverFileReporter(step) : null;
        var result = await _supervisor.RunToCompletionAsync(started.Running, invocation, cancellationToken);
        // The spare shell or its connection had died unnoticed. The second attempt starts a new shell, and logs in again if necessary.
        if (started.Running.Process is RemoteCommandProcess { WasSpare: true } && !result.HasStartedOnHost
            && result.Reason is StepReason.ConnectionLost or StepReason.Unreachable && !cancellationToken.IsCancellationRequested)
            return await RunProcessAsync(invocation, cancellationToken);
        // A host that has not run this script may run a forced command instead of a shell.
        if (started.Running.Process is RemoteCommandProcess { NextShell: { } nextShell } && result.HasStartedOnHost)
            nextShell.Start();
        if (step.Planned?.Copy is { IsFolder: true } && scratch.Location is { } folder)
            result = await new CreatedFileSender(invocation, folder, _time).SendAsync(result, cancellationToken);
        var stopUploads = StepGrace.GetSeconds(step.Planned) > 0 ? step.GraceEnded : cancellationToken;
        if (invocation.HostOutputReader is null && step.Uploader is { } uploader)
            result = await _artifacts.SaveArtifactsAsync(uploader, step, invocation.Host, result, invocation.Pump, stopUploads);
        if (started.Running.Launch.Connection is { } connection && !invocation.KeepsConnection
            && !ShouldKeepConnection(step, invocation.Host!, result))
            _ = _connections.CloseUnneededConnectionAsync(started.Request, connection);
        if (leftovers is not null)
            await leftovers.ReportNewFilesAsync(invocation.Pump);
        return result;
    }
}
