using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Privacy;
using Cavra.Actors.WorkerAgent.Execution.Terminals;
using Cavra.Actors.WorkerAgent.Hosts;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>Releases a started command, streams its output until it ends, and evaluates its result.</summary>
internal sealed class CommandSupervisor(CommandStopper stopper, TimeProvider time)
{
    private const int MaxListedNames = 5;

    internal async Task<StepExecutionResult> RunToCompletionAsync(
        RunningCommand running, CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = running.Step;
        var process = running.Process;
        var pump = invocation.Pump;
        using var plainTail = step.Expect.StdoutMatches is null ? null : new UnredactedTailBuffer(StepExpectationEvaluator.MaxSearchedChars);
        using var output = new RedactingOutputDecoder("stdout", GetTailLength(step), step.Redactor.OpenStream(), running.Host?.Name, plainTail);
        using var error = new RedactingOutputDecoder(
            "stderr", SandboxStepExecutor.ResultTailCharacters, step.Redactor.OpenStream(), running.Host?.Name);
        var (outSource, errorSource, files) = OpenOutputStreams(running);
        await using var sender = files;
        await using var outValues = ValueReportStream.ForCall(running.Call, outSource, step.Redactor);
        await using var errorValues = ValueReportStream.ForCall(running.Call, errorSource, step.Redactor);
        await using var snapshots = ShellSnapshotStream.ForCall(running.Call, outValues ?? outSource);
        await using var progress = ProgressMarkStream.ForCall(running.Call, snapshots ?? outValues ?? outSource);
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var started = running.ConnectStartedAt ?? time.GetTimestamp();
        invocation.Interact?.Invoke(process, deadline);
        process.Release();
        var inputTask = CommandInputWriter.WriteAsync(running, sender);
        var stopTask = stopper.StopOnCancellationAsync(running, outSource as RemoteOutputStream, errorSource as RemoteOutputStream, linkedCts.Token);
        var ownOutput = progress ?? snapshots ?? outValues ?? outSource;
        var outputTask = invocation.HidesOutput || invocation.ReplaceOutput is not null ? DiscardAsync(outSource)
            : CaptureAsync(invocation, outSource, ownOutput)
                ?? running.HostOutputReader?.PumpOutputAsync(outSource, output, running, linkedCts.Token)
                ?? PumpOutputAsync(step, ownOutput, output, pump);
        var errorTask = PumpErrorsAsync(invocation, invocation.HidesOutput ? errorSource : errorValues ?? errorSource, error);
        await Task.WhenAll(outputTask, errorTask);
        var exit = await process.Completion;
        await WriteReplacementOutputAsync(invocation, exit, output, error);
        var elapsed = time.GetElapsedTime(started);
        await inputTask;
        var stoppedGracefully = await stopTask;
        await CommandStopper.CloseStreamsAsync(process);
        await WriteWarningsAsync(running, exit, pump);

        var stop = new CommandResultEvaluator.CommandStopInfo(GetStopCause(deadline, cancellationToken), stoppedGracefully);
        var result = CommandResultEvaluator.Evaluate(running, exit, errorSource as RemoteOutputStream, stop, new(output, error, plainTail));
        await ReportShellAsync(running, snapshots, result, pump);
        return result with
        {
            ExecutionMs = (long)elapsed.TotalMilliseconds,
            HasStartedOnHost = errorSource is RemoteOutputStream { HasStarted: true },
            IsOutputCut = outSource is RemoteOutputStream { HasStarted: true, IsPastEndMark: false },
            ProgressMarks = progress?.Marks,
            ReusedLogin = process.ReusedLogin,
            StdoutTail = output.GetTail(SandboxStepExecutor.ResultTailCharacters),
            StderrTail = error.GetTail(SandboxStepExecutor.ResultTailCharacters),
        };
    }

    private static int GetTailLength(StepExecution step) =>
        StepOutputExtractor.ShouldExtractOutputs(step) ? StepExpectationEvaluator.MaxSearchedChars : SandboxStepExecutor.ResultTailCharacters;

    /// <summary>A download of a command's output must not contain the marks that Cavra adds to it.</summary>
    private static Task? CaptureAsync(CommandInvocation invocation, Stream raw, Stream withoutMarks) =>
        invocation.CaptureOutput?.Invoke(invocation.Step.Planned?.Copy is { IsOutput: true } ? withoutMarks : raw);

    private static async Task WriteWarningsAsync(RunningCommand running, SandboxExitStatus exit, StepOutputPump pump)
    {
        // Do not warn for Ansible: it can leave background processes running, such as persistent SSH connections.
        if (!exit.LeftoverProcesses.IsEmpty && !running.Launch.ReportsPerHostStatus)
            await pump.WriteStatusAsync(FormatLeftoverProcessWarning(running.Step, exit));
        if (running.Step is { Planned.Privacy: not null, Redactor.IsMaskingEverything: true })
            await pump.WriteStatusAsync("the remaining output was masked, because the command read too much private data to search for\n");
    }

    private static async Task PumpOutputAsync(StepExecution step, Stream source, RedactingOutputDecoder output, StepOutputPump pump)
    {
        if (step.Planned is not { Privacy.WithholdsOutput: true })
        {
            await pump.PumpStreamAsync(source, output);
            return;
        }

        var hasOutput = await source.ReadAsync(new byte[1], CancellationToken.None) > 0;
        await DiscardAsync(source);
        if (hasOutput)
            await pump.WriteStatusAsync("this private output is withheld, because viewers can see a run with changes. Enter the line on its own\n");
    }

    private async Task PumpErrorsAsync(CommandInvocation invocation, Stream source, RedactingOutputDecoder error)
    {
        if (!invocation.HoldsErrorOutput)
        {
            await (invocation.HidesOutput ? DiscardAsync(source) : invocation.Pump.PumpStreamAsync(source, error));
            return;
        }

        // The decoder still masks the text, and keeps its end.
        await using var silent = new StepOutputPump(
            (_, _) => ValueTask.CompletedTask, time, StepOutputPump.DefaultLimitBytes, CancellationToken.None);
        await silent.PumpStreamAsync(source, error);
    }

    private static Task DiscardAsync(Stream stream) => stream.CopyToAsync(Stream.Null, CancellationToken.None);

    private static (Stream Output, Stream Error, StepFileSender? Files) OpenOutputStreams(RunningCommand running)
    {
        var (output, error) = OutputPipeSequencer.WrapStreams(running.Process.Output, running.Process.Error);
        if (running.Launch.Marks is not { } marks)
            return (output, error, null);
        var files = running.Launch.SentFiles.IsEmpty ? null : new StepFileSender(running, output);
        var marked = new RemoteOutputStream(files ?? output, marks);
        return (marked, new RemoteOutputStream(error, marks, marked), files);
    }

    private static async Task WriteReplacementOutputAsync(
        CommandInvocation invocation, SandboxExitStatus exit, RedactingOutputDecoder output, RedactingOutputDecoder error)
    {
        if (invocation.ReplaceOutput is not { } replaceOutput)
            return;
        var text = replaceOutput(exit.ExitCode, error.GetTail(SandboxStepExecutor.ResultTailCharacters));
        using var source = new MemoryStream(Encoding.UTF8.GetBytes(text));
        await invocation.Pump.PumpStreamAsync(source, output);
    }

    private static StepStopCause GetStopCause(CancellationTokenSource deadline, CancellationToken stopRequest) =>
        stopRequest.IsCancellationRequested ? StepStopCause.Request
        : deadline.IsCancellationRequested ? StepStopCause.TimeLimit
        : StepStopCause.None;

    private static async Task ReportShellAsync(
        RunningCommand running, ShellSnapshotStream? snapshots, StepExecutionResult result, StepOutputPump pump)
    {
        if (result.Reason == StepReason.ExitCode && running.Step is { IsRollback: false, Planned: { IsDryRun: false } planned }
            && PromptScript.CanSkipCommands(planned.HostChange?.Probe?.Command ?? planned.Command))
            await pump.WriteStatusAsync("any commands after the failed one were skipped (set -e)\n");
        if (snapshots is null)
            return;
        if (running.Call!.Step.Terminal?.Line is not null)
        {
            if (running.Step.ShellState?.RecordLine(running.Host!.Name, snapshots.Before, snapshots.After) is { Length: > 0 } notices)
                await pump.WriteStatusAsync(notices);
            return;
        }
        running.Step.ShellState?.RecordSnapshots(
            running.Host?.Name ?? ShellStates.Worker, snapshots.Before, snapshots.After, result.Outcome == StepOutcome.Succeeded);
        if (running.Call.SavedVariables.Contains(ShellVariable.Any))
            await pump.WriteStatusAsync("this step's variables carry over to later steps, but its shell functions, aliases and options do not\n");
    }

    private static string FormatLeftoverProcessWarning(StepExecution step, SandboxExitStatus exit)
    {
        var names = string.Join(", ", exit.LeftoverProcesses.Take(MaxListedNames)) + (exit.LeftoverProcesses.Length > MaxListedNames ? ", ..." : "");
        return $"background processes were terminated when the step finished: {step.Redactor.MaskText(names)}. Use a service manager for processes that "
            + "must outlive a step\n";
    }
}
