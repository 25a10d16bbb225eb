using System.Net;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Execution.Piping;
using Cavra.Actors.WorkerAgent.Execution.Privacy;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>A command that waits at its start barrier, with the sandbox that it runs in or connects through.</summary>
internal sealed record StartedCommand(RunningCommand Running, SandboxRequest Request);

/// <summary>Starts a command's process in a sandbox or on a host's connection, and records its start. It does not release the command.</summary>
/// <param name="targets">Resolves the network destinations that the process may reach.</param>
internal sealed class CommandStarter(
    ISandboxLauncher launcher, NetworkTargetResolver targets, SshConnectionPool connections, SandboxRequestFactory requests, TimeProvider time)
{
    private readonly StepFolderUnpacker _unpacker = new(launcher, time);
    private readonly JumpHostRouter _router = new(targets, connections);

    /// <summary>Returns the started command, or else the reason why it did not run.</summary>
    /// <param name="scratch">Holds the command's copy of the step's folder. Dispose it after the command has ended.</param>
    internal async Task<(StartedCommand? Started, StepExecutionResult? Failure)> StartAsync(
        CommandInvocation invocation, ScratchDirectory scratch, PipedInputFeeder input, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var host = invocation.Host;
        var recordStart = invocation.RecordStart;
        var connector = step.Planned is { } planned ? StepConnectorRegistry.GetForStep(planned) : null;
        var call = connector is null ? null : ConnectorCallFactory.CreateCall(step, host, invocation.HostOutputReader);
        call = invocation.Interact is null ? call : call! with { ReadsInput = true };
        call = invocation.Needs == HostNeeds.None ? call : call! with { Needs = invocation.Needs };
        var launch = connector?.CreateLaunch(call!) ?? new ConnectorLaunch { Argv = step.Command.ExecArgv };
        ICommandProcess process;
        SandboxRequest request;
        long? connectStartedAt = null;
        try
        {
            var network = await targets.ResolveTargetsAsync([.. step.Network, .. launch.Network], cancellationToken);
            if (!network.UnresolvedNames.IsEmpty && host is not null)
                return (null, StepExecutionResult.CreateNotRun(StepReason.Unreachable,
                    $"{host.Name} cannot be reached: {string.Join(", ", network.UnresolvedNames)} does not resolve on this worker"));
            (launch, request) = await PrepareSandboxAsync(invocation, launch, call, network, cancellationToken);
            if (launch.Connection is { } connection)
            {
                // A remote command cannot run until it receives its script, so its start can be persisted while the connection is being
                // established.
                var recordStartTask = recordStart();
                connectStartedAt = time.GetTimestamp();
                process = await StartRemoteCommandAsync(request, connection, step, invocation.IsRepeatableRead, cancellationToken);
                recordStart = () => ReportReusedLoginAsync(recordStartTask, process, host, invocation.Pump);
            }
            else
            {
                request = await AddFolderMountAsync(request, launch, step, scratch, cancellationToken);
                if (connector is { RunsModule: true })
                    request = request with { Scratch = await ModuleMemory.PrepareAsync(step, launcher.User?.Id, cancellationToken) };
                process = await launcher.StartSandboxAsync(input.AddTo(request, step), cancellationToken);
                input.Start(process);
            }
        }
        catch (Exception error) when (ToStartFailure(error, step, host, cancellationToken) is { } failure)
        {
            return (null, failure);
        }

        if (await RecordStartOrAbortAsync(process, step, recordStart, invocation.EnsureLease, cancellationToken) is { } refusal)
            return (null, refusal);
        var running = new RunningCommand(step, process, launch, host, connector, call)
        {
            ConnectStartedAt = connectStartedAt,
            HostOutputReader = invocation.HostOutputReader,
        };
        return (new(running, request), null);
    }

    /// <summary>Starts a helper command on a host of a step whose start is already recorded. It reuses the step's connection.</summary>
    internal async Task<RunningCommand> StartHelperAsync(
        StepExecution step, ConnectorCall call, CertifiedCall purpose, CancellationToken cancellationToken)
    {
        var connector = StepConnectorRegistry.GetForStep(call.Step);
        var launch = connector.CreateLaunch(call);
        if (step.Certificates is { } certificates)
            launch = await certificates.AddCertificatesAsync(launch, call, purpose, cancellationToken);
        var network = await targets.ResolveTargetsAsync([.. step.Network, .. launch.Network], cancellationToken);
        var request = requests.CreateRequest(step, launch, network);
        var process = await StartRemoteCommandAsync(request, launch.Connection!, step, acceptsSpareShell: false, cancellationToken);
        return new(step, process, launch, call.Host, connector, call);
    }

    /// <summary>Returns the means to connect to a TCP server through its jump hosts. Their logins run in sandboxes.</summary>
    internal async Task<PinnedNetworkTarget> CreateTunneledTargetAsync(
        CommandInvocation invocation, PlannedHost server, CancellationToken cancellationToken)
    {
        var call = new ConnectorCall(invocation.Step.Planned!, new() { Argv = ["true"] }, server, ConnectorCallFactory.CreateNonce());
        var launch = StepConnectorRegistry.FindByName(StepConnectorRegistry.DefaultWithHosts)!.CreateLaunch(call);
        var network = await targets.ResolveTargetsAsync(launch.Network, cancellationToken);
        var (certified, request) = await PrepareSandboxAsync(invocation, launch, call, network, cancellationToken);
        return new(server.Address, IPAddress.None, server.Port)
        {
            OpenTunnel = token => connections.OpenTunnelAsync(request, certified.Connection!.Hops, _ => { }, token),
        };
    }

    /// <summary>Reports a reused login before the command runs, so that the login audit lists the command even if the worker dies.</summary>
    private static async Task ReportReusedLoginAsync(Task recordStartTask, ICommandProcess process, PlannedHost? host, StepOutputPump pump)
    {
        await recordStartTask;
        if (host is not null && process.ReusedLogin is { } login)
            await pump.ReportHostProgressAsync([new HostProgress { Host = host.Name, State = StepState.Running, ReusedLogin = login }]);
    }

    /// <summary>Converts an expected error in starting the process into a result. Returns null for any other error.</summary>
    private static StepExecutionResult? ToStartFailure(Exception error, StepExecution step, PlannedHost? host, CancellationToken cancellationToken) =>
        error switch
        {
            IOException or UnauthorizedAccessException => StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"work_folder: {error.Message}"),
            OperationCanceledException when cancellationToken.IsCancellationRequested =>
                StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped before it ran"),
            OperationCanceledException when host is not null => StepExecutionResult.CreateNotRun(
                StepReason.Unreachable,
                $"{host.Name} cannot be reached: it did not respond within the step's timeout of {step.Timeout.TotalSeconds:0} s"),
            OrchestratorClientException => StepExecutionResult.CreateNotRun(
                StepReason.CredentialError, $"could not get an SSH certificate for {host?.Name ?? "its hosts"}: {error.Message}"),
            SandboxException sandboxError => StepExecutionResult.CreateNotRun(
                cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.SandboxError,
                $"sandbox.{sandboxError.Control}: {error.Message}"),
            _ => null,
        };

    /// <summary>
    /// Records the command's start while the process waits at its start barrier. Returns null if the command may run; otherwise kills the
    /// process and returns the failure. A command never runs before its start is durable.
    /// </summary>
    private static async Task<StepExecutionResult?> RecordStartOrAbortAsync(
        ICommandProcess process, StepExecution step, Func<Task> recordStart, Func<Task> ensureLease, CancellationToken cancellationToken)
    {
        if (process is SandboxedProcess { IsWaitingForRelease: false })
        {
            using var error = new StreamReader(process.Error);
            var stderrText = await error.ReadToEndAsync(CancellationToken.None);
            await CommandStopper.KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(
                StepReason.SandboxError, $"sandbox.{SandboxControlNames.Namespaces}: {step.Redactor.MaskText(stderrText.Trim())}");
        }

        try
        {
            await recordStart();
            await ensureLease();
            if (!cancellationToken.IsCancellationRequested)
                return null;
            await CommandStopper.KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped before it ran");
        }
        catch (StepJournalException error)
        {
            await CommandStopper.KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }
    }

    /// <summary>Creates the work folder, adds any SSH certificates to the launch and builds the sandbox request.</summary>
    private async Task<(ConnectorLaunch Launch, SandboxRequest Request)> PrepareSandboxAsync(
        CommandInvocation invocation, ConnectorLaunch launch, ConnectorCall? call, ResolvedNetworkTargets network,
        CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (!network.UnresolvedNames.IsEmpty)
            await invocation.Pump.WriteStatusAsync(
                $"network: {string.Join(", ", network.UnresolvedNames)} does not resolve on this worker; the step cannot reach it\n");
        WorkFolderManager.CreateFolder(step.WorkFolder, launcher.User?.Id);
        if (step.Certificates is { } certificates)
            launch = await certificates.AddCertificatesAsync(
                launch, call!, invocation.Purpose ?? (step.IsPreview ? CertifiedCall.Preview : CertifiedCall.Step), cancellationToken);
        var request = invocation.ConfigureSandbox(requests.CreateRequest(step, launch, network));
        if (invocation.HostOutputReader is { } lines)
            request = await _router.AddRoutesAsync(request, launch, lines, cancellationToken);
        return (launch, request);
    }

    /// <summary>Mounts the unpacked folder from the cache if possible, or else a directory into which the process unpacks the archive.</summary>
    private async Task<SandboxRequest> AddFolderMountAsync(
        SandboxRequest request, ConnectorLaunch launch, StepExecution step, ScratchDirectory scratch, CancellationToken cancellationToken)
    {
        if (launch.UnpackedFolderPath is { } path && await _unpacker.TryMountUnpackedAsync(request, step, path, cancellationToken) is { } mounted)
            return mounted;
        return launch.ScratchDirectory is { } target ? request with { Scratch = scratch.CreateMount(step, target, launcher.User?.Id) } : request;
    }

    private async Task<ICommandProcess> StartRemoteCommandAsync(
        SandboxRequest request,
        ConnectorConnection connection,
        StepExecution step,
        bool acceptsSpareShell,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var sharing = step.LoginSharing?.CreateRequest(step.Hosts, connection.Hops[^1].Host, step.ConnectionDemand);
        if (sharing is not null)
            sharing = sharing with { AcceptsSpareShell = acceptsSpareShell };
        return await connections.StartCommandAsync(request, connection, step.NeedsNewLogin ? null : sharing, step.NeedsNewLogin, linkedCts.Token);
    }
}
