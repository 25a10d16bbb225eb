using System.Security.Cryptography;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Connectors;
using Cavra.Actors.WorkerAgent.Execution.Connections;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Execution.Terminals;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs a step's command once in a sandbox, on the worker or against one host, and evaluates its result.</summary>
/// <param name="targets">Resolves the network destinations that the process may reach.</param>
/// <param name="label">Identifies this worker's sandboxes on the machine.</param>
internal sealed partial class StepCommandRunner(ISandboxLauncher launcher, NetworkTargetResolver targets, TimeProvider time, string label)
{
    private readonly SshConnectionPool _connections = new(launcher, time);
    private const int MaxListedNames = 5;

    /// <summary>How long to wait for a remote command to stop on its host before the connection is closed.</summary>
    private static readonly TimeSpan RemoteStopTimeout = TimeSpan.FromSeconds(8);

    /// <summary>How long to wait for a multi-host command to finish on its hosts, because it cannot be killed from the worker.</summary>
    private static readonly TimeSpan MultiHostStopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long the client process may outlive its remote command. Background processes started by the command can hold the connection
    /// open.
    /// </summary>
    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Runs the step's command on one host or on the worker.</summary>
    /// <param name="host">The target host, or null to run on the worker itself.</param>
    /// <param name="recordStart">Called when the sandbox is ready. The command runs only after this callback succeeds.</param>
    /// <param name="ensureLease">Called immediately before the command runs, because connecting to a host may have taken a long time.</param>
    internal Task<StepExecutionResult> RunAsync(
        StepExecution step, PlannedHost? host, Func<Task> recordStart, Func<Task> ensureLease, StepOutputPump pump,
        CancellationToken cancellationToken) =>
        step.Kube is not null ? RunWithClusterAsync(AddCarriedSecrets(step, host), recordStart, ensureLease, pump, cancellationToken)
            : RunCoreAsync(AddCarriedSecrets(step, host), host, null, recordStart, ensureLease, pump, cancellationToken);

    private async Task<StepExecutionResult> RunCoreAsync(
        StepExecution step, PlannedHost? host, MultiHostOutputReader? lines, Func<Task> recordStart, Func<Task> ensureLease, StepOutputPump pump,
        CancellationToken cancellationToken)
    {
        var connector = step.Planned is { } planned ? StepConnectorRegistry.GetForStep(planned) : null;
        var call = connector is null ? null : CreateConnectorCall(step, host, lines);
        var launch = connector?.CreateLaunch(call!) ?? new ConnectorLaunch { Argv = step.Command.ExecArgv };
        ICommandProcess process;
        SandboxRequest request;
        long? connectStartedAt = null;
        using var scratch = new ScratchDirectory();
        try
        {
            var network = await targets.ResolveTargetsAsync([.. step.Network, .. launch.Network], cancellationToken);
            if (!network.UnresolvedNames.IsEmpty && host is not null)
                return StepExecutionResult.CreateNotRun(
                    StepReason.Unreachable,
                    $"{host.Name} cannot be reached: {string.Join(", ", network.UnresolvedNames)} does not resolve on this worker"
                );
            (launch, request) = await PrepareSandboxAsync(step, launch, call, network, lines, pump, cancellationToken);
            if (launch.Connection is { } connection)
            {
                // A remote command cannot run until it receives its script, so its start can be persisted while the connection is being
                // established.
                var recordStartTask = recordStart();
                connectStartedAt = time.GetTimestamp();
                process = await StartRemoteCommandAsync(request, connection, step, cancellationToken);
                recordStart = () => ReportReusedLoginAsync(recordStartTask, process, host, pump);
            }
            else
            {
                request = await AddFolderMountAsync(request, launch, step, scratch, cancellationToken);
                process = await launcher.StartSandboxAsync(request, cancellationToken);
            }
        }
        catch (Exception error) when (ToStartFailure(error, step, host, cancellationToken) is { } failure)
        {
            return failure;
        }

        if (await RecordStartOrAbortAsync(process, step, recordStart, ensureLease, cancellationToken) is { } refusal)
            return refusal;
        var isLocalStep = host is null && lines is null && !step.IsRollback && step.Planned is not null;
        var filesBefore = isLocalStep ? WorkFolderScanner.FindLargeFiles(step.WorkFolder, LargeFileThresholdBytes) : [];
        var running = new RunningCommand(step, process, launch, host, connector, call) { ConnectStartedAt = connectStartedAt };
        var result = await RunToCompletionAsync(running with { HostOutputReader = lines }, pump, cancellationToken);
        if (lines is null && step.Uploader is { } uploader)
            result = await SaveArtifactsAsync(uploader, step, host, result, pump, cancellationToken);
        if (launch.Connection is { } used && !ShouldKeepConnection(step, host!, result))
            _ = _connections.CloseUnneededConnectionAsync(request, used);
        if (isLocalStep)
            await WarnAboutLeftoverFilesAsync(step, filesBefore, pump);
        return result;
    }

    /// <summary>Reports a reused login before the command runs, so that the login audit lists the command even if the worker dies.</summary>
    private static async Task ReportReusedLoginAsync(Task recordStartTask, ICommandProcess process, PlannedHost? host, StepOutputPump pump)
    {
        await recordStartTask;
        if (host is not null && process.ReusedLogin is { } login)
            await pump.ReportHostProgressAsync([new HostProgress { Host = host.Name, State = StepState.Running, ReusedLogin = login }]);
    }

    /// <summary>A preview is followed by its step, and a failed command may be retried.</summary>
    private static bool ShouldKeepConnection(StepExecution step, PlannedHost host, StepExecutionResult result) =>
        step.IsPreview || (result.Outcome != StepOutcome.Succeeded && step.Planned!.MaxRetries > 0)
        || step.ConnectionDemand?.IsNeededAfter(host.Name, step.Planned!.Number, step.IsRollback) != false;

    private static ConnectorCall CreateConnectorCall(StepExecution step, PlannedHost? host, MultiHostOutputReader? lines)
    {
        var command = host is null || step.Planned!.HostValues.IsDefault
            ? step.Command
            : PerHostOutputResolver.GetCommandForHost(step.Planned, host.Name, step.IsRollback);
        var call = new ConnectorCall(step.Planned!, command, host, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)))
        {
            Become = step.IsRollback ? step.Planned!.Rollback?.Become : step.Planned!.Become,
            IsRollback = step.IsRollback,
            Hosts = lines?.Hosts ?? [],
            DelegateHosts = lines?.DelegateHosts ?? [],
            Waves = lines is null ? [] : RolloutRunner.CreateSchedule(step, isMultiHostProcess: true).GetWaves(),
            PerHostCommands = lines is null || step.Planned!.HostValues.IsDefault ? default
                : [.. lines.Hosts.Select(h => PerHostOutputResolver.GetCommandForHost(step.Planned, h.Name, step.IsRollback))],
        };
        return TerminalStepBinder.AddState(call, step.IsRollback);
    }

    /// <summary>Creates the work folder, adds any SSH certificates to the launch and builds the sandbox request.</summary>
    private async Task<(ConnectorLaunch Launch, SandboxRequest Request)> PrepareSandboxAsync(
        StepExecution step, ConnectorLaunch launch, ConnectorCall? call, ResolvedNetworkTargets network, MultiHostOutputReader? lines,
        StepOutputPump pump, CancellationToken cancellationToken)
    {
        if (!network.UnresolvedNames.IsEmpty)
            await pump.WriteStatusAsync(
                $"network: {string.Join(", ", network.UnresolvedNames)} does not resolve on this worker; the step cannot reach it\n");
        WorkFolderManager.CreateFolder(step.WorkFolder, launcher.User?.Id);
        if (step.Certificates is { } certificates)
            launch = await certificates.AddCertificatesAsync(
                launch, call!, step.IsPreview ? CertifiedCall.Preview : CertifiedCall.Step, cancellationToken);
        var request = AddKubernetesProxy(BuildSandboxRequest(step, launch, network), step);
        return (launch, lines is null ? request : await AddRoutesAsync(request, launch, lines, cancellationToken));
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

    /// <summary>Closes the host connections that a session has kept open.</summary>
    /// <param name="workFolder">The session's work folder, which identifies its connections.</param>
    internal Task CloseConnectionsAsync(string workFolder) => _connections.CloseSessionConnectionsAsync(workFolder);

    private async Task<ICommandProcess> StartRemoteCommandAsync(
        SandboxRequest request,
        ConnectorConnection connection,
        StepExecution step,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var sharing = step.LoginSharing?.CreateRequest(step.Hosts, connection.Hops[^1].Host, step.ConnectionDemand);
        return await _connections.StartCommandAsync(request, connection, sharing, linkedCts.Token);
    }

    private SandboxRequest BuildSandboxRequest(StepExecution step, ConnectorLaunch launch, ResolvedNetworkTargets network)
    {
        var request = BuildBaseSandboxRequest(step, launch, network);
        if (!launch.UsesWorkerExecutable)
            return request;
        var (argv, tools) = WorkerExecutable.BuildSandboxCommand([ConnectorProgram.ModeArgument, step.Planned!.Connector!, .. launch.Argv]);
        var seconds = ((long)Math.Ceiling(step.Timeout.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
        return request with
        {
            Argv = argv,
            ReadOnlyMounts = [.. request.ReadOnlyMounts, .. tools],
            Environment = step.Environment.SetItems(WorkerExecutable.EnvironmentVariables).SetItem(RemoteClientConnector.TimeoutVariable, seconds),
            HasInput = true,
        };
    }

    private SandboxRequest BuildBaseSandboxRequest(StepExecution step, ConnectorLaunch launch, ResolvedNetworkTargets network) =>
        new()
        {
            // The local client of a remote command is not the step's own program, and it needs network access, which the `prod-critical`
            // profile denies.
            Profile = launch.Marks is null
                ? step.Profile
                : SandboxProfile.FindByName(step.Profile.AllowsNetwork ? step.Profile.Name : "prod-standard")!,
            Argv = launch.Argv,
            WorkFolder = step.WorkFolder,
            // For a remote command, the step's working directory refers to the remote host.
            Cwd = launch.Marks is null ? launch.StartDirectory ?? step.Cwd : "/work",
            Writable = step.Writable,
            ReadOnlyPaths = step.ReadOnlyPaths,
            Network = network.Pinned,
            Environment = step.Environment,
            SecretEnvironment = launch.Marks is null ? step.SecretEnvironment : [],
            Credentials = launch.Connection is { } connection
                ? [.. step.Credentials.Where(file => connection.KeyCredentialIds.Contains(file.Id, StringComparer.Ordinal))]
                : step.Credentials,
            HoldsConnection = launch.Connection is not null,
            BackgroundProgram = launch.BackgroundProgram,
            Label = label,
            View = launch.View,
            ReadOnlyMounts = launch.Marks is null ? [.. step.Files.Select(file => new ReadOnlyMount(file.SourcePath, file.Input.Path))] : [],
            Files = launch.Files,
            Services = launch.Services,
            HasInput = launch.InputScript is not null && launch.Connection is null,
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
            await KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(
                StepReason.SandboxError, $"sandbox.{SandboxControlNames.Namespaces}: {step.Redactor.MaskText(stderrText.Trim())}");
        }

        try
        {
            await recordStart();
            await ensureLease();
            if (!cancellationToken.IsCancellationRequested)
                return null;
            await KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped before it ran");
        }
        catch (StepJournalException error)
        {
            await KillAndCloseAsync(process);
            return StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }
    }

    private static async Task KillAndCloseAsync(ICommandProcess process)
    {
        process.Kill();
        await process.Completion;
        await CloseStreamsAsync(process);
    }

    private static async Task CloseStreamsAsync(ICommandProcess process)
    {
        if (process.Input is { } input)
            await input.DisposeAsync();
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    private async Task<StepExecutionResult> RunToCompletionAsync(RunningCommand running, StepOutputPump pump, CancellationToken cancellationToken)
    {
        var (step, process) = (running.Step, running.Process);
        var tail = StepOutputExtractor.ShouldExtractOutputs(step)
            ? StepExpectationEvaluator.MaxSearchedChars
            : SandboxStepExecutor.ResultTailCharacters;
        using var plainTail = step.Expect.StdoutMatches is null ? null : new UnredactedTailBuffer(StepExpectationEvaluator.MaxSearchedChars);
        using var output = new RedactingOutputDecoder("stdout", tail, step.Redactor.OpenStream(), running.Host?.Name, plainTail);
        using var error = new RedactingOutputDecoder(
            "stderr", SandboxStepExecutor.ResultTailCharacters, step.Redactor.OpenStream(), running.Host?.Name);
        var (outSource, errorSource) = OpenOutputStreams(running);
        await using var snapshots = running.Call is { SavedVariables.IsEmpty: false } call ? new ShellSnapshotStream(outSource, call.Nonce) : null;
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var started = running.ConnectStartedAt ?? time.GetTimestamp();
        process.Release();
        var inputTask = WriteScriptToInputAsync(running);
        var stopTask = StopOnCancellationAsync(running, outSource as RemoteOutputStream, errorSource as RemoteOutputStream, linkedCts.Token);
        await (step.KubeProxy?.Preview is not null ? PumpPreviewAsync(running, outSource, errorSource, output, error, pump) : Task.WhenAll(
            running.HostOutputReader?.PumpOutputAsync(outSource, output, running, linkedCts.Token)
                ?? pump.PumpStreamAsync(snapshots ?? outSource, output),
            pump.PumpStreamAsync(errorSource, error)));
        var exit = await process.Completion;
        var elapsed = time.GetElapsedTime(started);
        await inputTask;
        var stoppedGracefully = await stopTask;
        await CloseStreamsAsync(process);
        // Do not warn for Ansible: it can leave background processes running, such as persistent SSH connections.
        if (!exit.LeftoverProcesses.IsEmpty && !running.Launch.ReportsPerHostStatus)
            await pump.WriteStatusAsync(FormatLeftoverProcessWarning(step, exit));

        var stopReason = cancellationToken.IsCancellationRequested ? StepStopCause.Request
            : deadline.IsCancellationRequested ? StepStopCause.TimeLimit
            : StepStopCause.None;
        var result = CommandResultEvaluator.Evaluate(
            running, exit, errorSource as RemoteOutputStream, new(stopReason, stoppedGracefully), new(output, error, plainTail));
        if (snapshots is not null)
            await RecordShellChangesAsync(running, snapshots, result, pump);
        return result with
        {
            ExecutionMs = (long)elapsed.TotalMilliseconds,
            ReusedLogin = process.ReusedLogin,
            StdoutTail = output.GetTail(SandboxStepExecutor.ResultTailCharacters),
            StderrTail = error.GetTail(SandboxStepExecutor.ResultTailCharacters),
        };
    }

    private static (Stream Output, Stream Error) OpenOutputStreams(RunningCommand running)
    {
        var (output, error) = OutputPipeSequencer.WrapStreams(running.Process.Output, running.Process.Error);
        if (running.Launch.Marks is not { } marks)
            return (output, error);
        var marked = new RemoteOutputStream(output, marks);
        return (marked, new RemoteOutputStream(error, marks, marked));
    }

    /// <summary>
    /// Stops the process when the step is canceled or times out. Remote work is stopped first by closing standard input, which the remote
    /// command or the local client detects. The process is killed if that takes too long, or shortly after a finished command whose
    /// background processes hold the connection open.
    /// </summary>
    /// <returns>True if the process exited without being killed.</returns>
    private async Task<bool> StopOnCancellationAsync(
        RunningCommand running, RemoteOutputStream? output, RemoteOutputStream? error, CancellationToken cancellationToken)
    {
        var process = running.Process;
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = cancellationToken.UnsafeRegister(
            static source => ((TaskCompletionSource)source!).TrySetResult(), stopRequested);
        if (output is null || error is null)
        {
            if (await Task.WhenAny(process.Completion, stopRequested.Task) == process.Completion)
                return false;
            if (running.Launch.UsesWorkerExecutable || running.Launch.ReportsPerHostStatus)
                return await TryStopGracefullyAsync(process, running.Launch.UsesWorkerExecutable
                    ? RemoteClientConnector.StopTimeout
                    : MultiHostStopTimeout);
            process.Kill();
            return false;
        }

        // Wait for the output too. The exit code can arrive long before the last output, which is not read while the receiver applies
        // backpressure.
        if (await Task.WhenAny(process.Completion, stopRequested.Task, Task.WhenAll(output.OutputRead, error.ExitReceived)) == process.Completion)
            return true;
        return await TryStopGracefullyAsync(process, stopRequested.Task.IsCompleted ? RemoteStopTimeout : LingerTimeout);
    }

    /// <summary>Closes the process's input and waits for it to exit. Kills the process and returns false if the timeout expires.</summary>
    private async Task<bool> TryStopGracefullyAsync(ICommandProcess process, TimeSpan timeout)
    {
        await process.Input!.DisposeAsync();
        if (await Task.WhenAny(process.Completion, Task.Delay(timeout, time, CancellationToken.None)) == process.Completion)
            return true;
        process.Kill();
        return false;
    }

    private static string FormatLeftoverProcessWarning(StepExecution step, SandboxExitStatus exit)
    {
        var names = string.Join(", ", exit.LeftoverProcesses.Take(MaxListedNames)) + (exit.LeftoverProcesses.Length > MaxListedNames ? ", ..." : "");
        return $"background processes were terminated when the step finished: {step.Redactor.MaskText(names)}. Use a service manager for processes that "
            + "must outlive a step\n";
    }
}
