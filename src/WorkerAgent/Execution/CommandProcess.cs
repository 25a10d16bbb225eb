using System.Security.Cryptography;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Connectors;
using Cavra.Actors.WorkerAgent.Execution.Connections;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs a step's command once in a sandbox, on the worker or against one host, and evaluates its result.</summary>
/// <param name="targets">Resolves the network destinations that the process may reach.</param>
/// <param name="label">Identifies this worker's sandboxes on the machine.</param>
internal sealed partial class CommandProcess(ISandboxLauncher launcher, TargetResolver targets, TimeProvider time, string label)
{
    private readonly ConnectionPool _connections = new(launcher, time);
    private const int MostNamed = 5;

    /// <summary>How long to wait for a remote command to stop on its host before the connection is closed.</summary>
    private static readonly TimeSpan RemoteStopLimit = TimeSpan.FromSeconds(8);

    /// <summary>How long to wait for a multi-host command to finish on its hosts, because it cannot be killed from the worker.</summary>
    private static readonly TimeSpan SeveralHostsStopLimit = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long the client process may outlive its remote command. Background processes started by the command can hold the connection
    /// open.
    /// </summary>
    private static readonly TimeSpan LingerLimit = TimeSpan.FromSeconds(2);

    /// <summary>Runs the step's command on one host or on the worker.</summary>
    /// <param name="host">The target host, or null to run on the worker itself.</param>
    /// <param name="starting">Called when the sandbox is ready. The command runs only after this callback succeeds.</param>
    /// <param name="leased">Called immediately before the command runs, because connecting to a host may have taken a long time.</param>
    internal Task<StepEnd> Run(
        StepRun step, PlannedHost? host, Func<Task> starting, Func<Task> leased, OutputPump pump, CancellationToken cancellationToken) =>
        Run(step, host, null, starting, leased, pump, cancellationToken);

    /// <summary>Runs the command for several hosts in one process that reports a result per host.</summary>
    internal async Task<IReadOnlyDictionary<string, StepEnd>> RunTogether(
        StepRun step, ImmutableArray<PlannedHost> hosts, Func<Task> starting, Func<Task> leased, OutputPump pump, CancellationToken cancellationToken)
    {
        using var lines = new HostLines(step, hosts, pump);
        return lines.Ends(await Run(step, null, lines, starting, leased, pump, cancellationToken));
    }

    private async Task<StepEnd> Run(
        StepRun step, PlannedHost? host, HostLines? lines, Func<Task> starting, Func<Task> leased, OutputPump pump,
        CancellationToken cancellationToken)
    {
        var connector = step.Planned is { } planned ? StepConnectorTable.Of(planned) : null;
        var command = host is null || step.Planned!.HostValues.IsDefault ? step.Command : HostData.Command(step.Planned, host.Name, step.IsRollback);
        var call = connector is null
            ? null
            : new ConnectorCall(step.Planned!, command, host, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)))
            {
                Become = step.IsRollback ? step.Planned!.Rollback?.Become : step.Planned!.Become,
                Hosts = lines?.Hosts ?? [],
                OfHosts = lines is null || step.Planned!.HostValues.IsDefault ? default
                    : [.. lines.Hosts.Select(h => HostData.Command(step.Planned, h.Name, step.IsRollback))],
            };
        var launch = connector?.Launch(call!) ?? new ConnectorLaunch { Argv = step.Command.ExecArgv };
        ICommandProcess process;
        long? connecting = null;
        try
        {
            var network = await targets.Resolve([.. step.Network, .. launch.Network], cancellationToken);
            if (!network.Unknown.IsEmpty && host is not null)
                return StepEnd.NotRun(
                    StepReason.Unreachable,
                    $"{host.Name} cannot be reached: {string.Join(", ", network.Unknown)} does not resolve on this worker"
                );
            if (!network.Unknown.IsEmpty)
                await pump.Say($"network: {string.Join(", ", network.Unknown)} does not resolve on this worker; the step cannot reach it\n");
            WorkFolders.Make(step.WorkFolder, launcher.User?.Id);
            if (step.Certificates is { } certificates)
                launch = await certificates.Add(launch, call!, step.IsPreview ? CertifiedCall.Preview : CertifiedCall.Step, cancellationToken);
            var request = Request(step, launch, network);
            request = lines is null ? request : await AddRoutesAsync(request, launch, lines, cancellationToken);
            if (launch.Connection is { } connection)
            {
                // A remote command cannot run until it receives its script, so its start can be persisted while the connection is being
                // established.
                var durable = starting();
                starting = () => durable;
                connecting = time.GetTimestamp();
                process = await Connected(request, connection, step, cancellationToken);
            }
            else
            {
                process = await launcher.Start(request, cancellationToken);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return StepEnd.NotRun(StepReason.SandboxError, $"work_folder: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return StepEnd.NotRun(StepReason.Cancelled, "the step was stopped before it ran");
        }
        catch (OperationCanceledException) when (host is not null)
        {
            var limit = $"the step's timeout of {step.Timeout.TotalSeconds:0} s";
            return StepEnd.NotRun(StepReason.Unreachable, $"{host.Name} cannot be reached: it did not respond within {limit}");
        }
        catch (AgentServerException error)
        {
            return StepEnd.NotRun(StepReason.CredentialError, $"could not get an SSH certificate for {host?.Name ?? "its hosts"}: {error.Message}");
        }
        catch (SandboxException error)
        {
            return StepEnd.NotRun(
                cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.SandboxError,
                $"sandbox.{error.Control}: {error.Message}"
            );
        }

        if (await Held(process, step, starting, leased, cancellationToken) is { } refused)
            return refused;
        var isOwn = host is null && lines is null && !step.IsRollback && step.Planned is not null;
        var before = isOwn ? StepFolder.Large(step.WorkFolder, LargeBytes) : [];
        var running = new RunningCommand(step, process, launch, host, connector, call) { Since = connecting, Lines = lines };
        var end = await Released(running, pump, cancellationToken);
        if (step.Keeper is { } keeper)
            end = await Keep(keeper, step, host, end, pump, cancellationToken);
        if (isOwn)
            await SayLeft(step, before, pump);
        return end;
    }

    /// <summary>Closes the host connections that a session has kept open.</summary>
    /// <param name="workFolder">The session's work folder, which identifies its connections.</param>
    internal Task EndConnections(string workFolder) => _connections.End(workFolder);

    private async Task<ICommandProcess> Connected(
        SandboxRequest request,
        ConnectorConnection connection,
        StepRun step,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        return await _connections.Begin(request, connection, ending.Token);
    }

    private SandboxRequest Request(StepRun step, ConnectorLaunch launch, ResolvedTargets network)
    {
        var request = OfStep(step, launch, network);
        if (!launch.IsWorkersOwn)
            return request;
        var (argv, tools) = WorkerBinary.InSandbox([ConnectorProgram.Verb, step.Planned!.Connector!, .. launch.Argv]);
        var seconds = ((long)Math.Ceiling(step.Timeout.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
        return request with
        {
            Argv = argv,
            Tools = [.. request.Tools, .. tools],
            Environment = step.Environment.SetItems(WorkerBinary.Environment).SetItem(ClientConnector.TimeVariable, seconds),
            HasInput = true,
        };
    }

    private SandboxRequest OfStep(StepRun step, ConnectorLaunch launch, ResolvedTargets network) =>
        new()
        {
            // The local client of a remote command is not the step's own program, and it needs network access, which the `prod-critical`
            // profile denies.
            Profile = launch.Marks is null ? step.Profile : SandboxProfile.Find(step.Profile.AllowsNetwork ? step.Profile.Name : "prod-standard")!,
            Argv = launch.Argv,
            WorkFolder = step.WorkFolder,
            // For a remote command, the step's working directory refers to the remote host.
            Cwd = launch.Marks is null ? step.Cwd : "/work",
            Writable = step.Writable,
            ReadOnlyPaths = step.ReadOnlyPaths,
            Network = network.Pinned,
            Environment = step.Environment,
            SecretEnvironment = launch.Marks is null ? step.SecretEnvironment : [],
            Credentials = launch.Connection is { } connection
                ? [.. step.Credentials.Where(file => connection.Keys.Contains(file.Id, StringComparer.Ordinal))]
                : step.Credentials,
            HoldsConnection = launch.Connection is not null,
            Label = label,
            View = launch.View,
            Tools = launch.Marks is null ? [.. step.Files.Select(file => new ToolFolder(file.Source, file.Input.Path))] : [],
            Files = launch.Files,
            Services = launch.Services,
            HasInput = launch.Input is not null && launch.Connection is null,
        };

    /// <summary>
    /// Records the command's start while the process waits at its start barrier. Returns null if the command may run; otherwise kills the
    /// process and returns the failure. A command never runs before its start is durable.
    /// </summary>
    private static async Task<StepEnd?> Held(
        ICommandProcess process, StepRun step, Func<Task> starting, Func<Task> leased, CancellationToken cancellationToken)
    {
        if (process is SandboxedProcess { IsHeld: false })
        {
            using var error = new StreamReader(process.Error);
            var said = await error.ReadToEndAsync(CancellationToken.None);
            await Discard(process);
            return StepEnd.NotRun(StepReason.SandboxError, $"sandbox.{SandboxControls.Namespaces}: {step.Redactor.Text(said.Trim())}");
        }

        try
        {
            await starting();
            await leased();
            if (!cancellationToken.IsCancellationRequested)
                return null;
            await Discard(process);
            return StepEnd.NotRun(StepReason.Cancelled, "the step was stopped before it ran");
        }
        catch (JournalException error)
        {
            await Discard(process);
            return StepEnd.NotRun(StepReason.SandboxError, $"journal: {error.Message}");
        }
    }

    private static async Task Discard(ICommandProcess process)
    {
        process.Kill();
        await process.Completion;
        await Close(process);
    }

    private static async Task Close(ICommandProcess process)
    {
        if (process.Input is { } input)
            await input.DisposeAsync();
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    private async Task<StepEnd> Released(RunningCommand running, OutputPump pump, CancellationToken cancellationToken)
    {
        var (step, process) = (running.Step, running.Process);
        var tail = FoundOutputs.AreWanted(step) ? Expectation.TailCharacters : SandboxStepExecutor.ResultTailCharacters;
        using var plain = step.Expect.StdoutMatches is null ? null : new PlainTail(Expectation.TailCharacters);
        using var output = new OutputStream("stdout", tail, step.Redactor.Open(), running.Host?.Name, plain);
        using var error = new OutputStream("stderr", SandboxStepExecutor.ResultTailCharacters, step.Redactor.Open(), running.Host?.Name);
        var (outSource, errorSource) = Sources(running);
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var started = running.Since ?? time.GetTimestamp();
        process.Release();
        var feeding = Feed(running);
        var stopping = StopWhenAsked(running, outSource as MarkedStream, errorSource as MarkedStream, ending.Token);
        var reading = running.Lines is { } lines ? lines.Pump(outSource, output, running.Call!) : pump.Pump(outSource, output);
        await Task.WhenAll(reading, pump.Pump(errorSource, error));
        var exit = await process.Completion;
        var elapsed = time.GetElapsedTime(started);
        await feeding;
        var wasPolite = await stopping;
        await Close(process);
        // Do not warn for Ansible: its leftover processes are persistent connections, not the step's own.
        if (!exit.Left.IsEmpty && !running.Launch.TellsOfHosts)
            await pump.Say(Left(step, exit));

        var stop = cancellationToken.IsCancellationRequested ? StepStop.Request
            : deadline.IsCancellationRequested ? StepStop.TimeLimit
            : StepStop.None;
        var end = StepJudge.Judge(running, exit, errorSource as MarkedStream, new(stop, wasPolite), new(output, error, plain));
        return end with
        {
            ExecutionMs = (long)elapsed.TotalMilliseconds,
            StdoutTail = output.Tail(SandboxStepExecutor.ResultTailCharacters),
            StderrTail = error.Tail(SandboxStepExecutor.ResultTailCharacters),
        };
    }

    private static (Stream Output, Stream Error) Sources(RunningCommand running)
    {
        var (output, error) = OrderedPipes.Of(running.Process.Output, running.Process.Error);
        if (running.Launch.Marks is not { } marks)
            return (output, error);
        var marked = new MarkedStream(output, marks);
        return (marked, new MarkedStream(error, marks, marked));
    }

    /// <summary>Writes the script to standard input with its files and secrets inserted, and leaves the stream open.</summary>
    private static async Task Feed(RunningCommand running)
    {
        if (running.Process.Input is not { } input || running.Launch.Input is not { } script)
            return;
        try
        {
            if (running.Launch.SendsData)
            {
                await ScriptData.Write(input, running.Launch, running.Step);
                return;
            }

            if (running.Launch.Password is { } password)
            {
                await input.WriteAsync(FirstLine(running.Step.Credentials.Single(c => c.Id == password).Content));
                await input.WriteAsync("\n"u8.ToArray());
            }

            var parts = script.Split(ConnectorLaunch.SecretsMark, 2);
            var opening = parts[0].Split(ConnectorLaunch.FilesMark, 2);
            await input.WriteAsync(Encoding.UTF8.GetBytes(opening[0]));
            foreach (var file in opening.Length > 1 ? running.Step.Files : [])
                await file.WriteTo(input);
            await input.WriteAsync(Encoding.UTF8.GetBytes(opening.Length > 1 ? opening[1] : ""));
            foreach (var variable in running.Step.SecretEnvironment)
                await WriteSecret(input, variable);
            await input.WriteAsync(Encoding.UTF8.GetBytes(parts.Length > 1 ? parts[1] : ""));
            await input.FlushAsync();
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The process exited before reading all input. Its exit status reports the cause.
        }
    }

    /// <summary>Returns the first line of a password, dropping the line break that editors add at the end of a file.</summary>
    internal static ReadOnlyMemory<byte> FirstLine(ReadOnlyMemory<byte> secret) =>
        secret.Span.IndexOfAny((byte)'\n', (byte)'\r') is var length and >= 0 ? secret[..length] : secret;

    /// <summary>
    /// Writes a POSIX shell assignment that exports the secret. The value passes through a single buffer, which is cleared afterward.
    /// </summary>
    private static async Task WriteSecret(Stream input, SecretVariable variable)
    {
        await input.WriteAsync(Encoding.ASCII.GetBytes($"{variable.Name}='"));
        var quoted = GC.AllocateUninitializedArray<byte>((variable.Value.Length * 4) + 1, pinned: true);
        try
        {
            var length = 0;
            foreach (var one in variable.Value.Span)
            {
                if (one == (byte)'\'')
                    "'\\'"u8.CopyTo(quoted.AsSpan((length += 3) - 3));
                quoted[length++] = one;
            }

            await input.WriteAsync(quoted.AsMemory(0, length));
        }
        finally
        {
            Array.Clear(quoted);
        }

        await input.WriteAsync(Encoding.ASCII.GetBytes($"'\nexport {variable.Name}\n"));
    }

    /// <summary>
    /// Stops the process when the step is canceled or times out. Remote work is stopped first by closing standard input, which the remote
    /// command or the local client detects. The process is killed if that takes too long, or shortly after a finished command whose
    /// background processes hold the connection open.
    /// </summary>
    /// <returns>True if the process exited without being killed.</returns>
    private async Task<bool> StopWhenAsked(RunningCommand running, MarkedStream? output, MarkedStream? error, CancellationToken ending)
    {
        var process = running.Process;
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = ending.UnsafeRegister(static source => ((TaskCompletionSource)source!).TrySetResult(), asked);
        if (output is null || error is null)
        {
            if (await Task.WhenAny(process.Completion, asked.Task) == process.Completion)
                return false;
            if (running.Launch.IsWorkersOwn || running.Launch.TellsOfHosts)
                return await EndsByItself(process, running.Launch.IsWorkersOwn ? ClientConnector.StopLimit : SeveralHostsStopLimit);
            process.Kill();
            return false;
        }

        // Wait for the output too. The exit code can arrive long before the last output, which is not read while the receiver applies
        // backpressure.
        if (await Task.WhenAny(process.Completion, asked.Task, Task.WhenAll(output.OutputRead, error.Ended)) == process.Completion)
            return true;
        return await EndsByItself(process, asked.Task.IsCompleted ? RemoteStopLimit : LingerLimit);
    }

    /// <summary>Closes the process's input and waits for it to exit. Kills the process and returns false if the timeout expires.</summary>
    private async Task<bool> EndsByItself(ICommandProcess process, TimeSpan limit)
    {
        await process.Input!.DisposeAsync();
        if (await Task.WhenAny(process.Completion, Task.Delay(limit, time, CancellationToken.None)) == process.Completion)
            return true;
        process.Kill();
        return false;
    }

    private static string Left(StepRun step, SandboxExit exit)
    {
        var names = string.Join(", ", exit.Left.Take(MostNamed)) + (exit.Left.Length > MostNamed ? ", ..." : "");
        return $"background processes were terminated when the step finished: {step.Redactor.Text(names)}. Use a service manager for processes that "
            + "must outlive a step\n";
    }
}
