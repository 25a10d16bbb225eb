using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>
/// Shows a remote command as if it ran locally. Its output goes to the matching stream, and status messages appear only when it waits,
/// starts a change or fails.
/// </summary>
internal sealed class RemoteCommandView(ApiCommandContext call, WatchedSession run, SessionView session) : SessionWatchView
{
    private readonly HashSet<long> _diffSteps = [.. session.Steps.Where(step => IsDiff(session, step)).Select(step => step.StepNumber)];
    private readonly HashSet<long> _undoSteps = [.. session.Steps.Where(step => IsUndo(session, step)).Select(step => step.StepNumber)];
    private readonly OutputLineAssembler _output = new();
    private readonly HashSet<(int Step, string Reason)> _hostFailures = [];
    private readonly int _queueHostWidth = MeasureQueueHosts(session);

    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);
    private readonly StopHint _stopHint = new(call, session);
    private readonly UndoConfirmations _confirmations = new();
    private (int Step, string Text)? _heading;
    private bool _hasBinaryOutput;
    private string? _stepFailure;
    private bool _isTruncated;
    private bool _isMasked;
    private bool _hasMaskInStdout;

    // A mask can be split between two chunks.
    private string _stdoutTail = "";

    /// <summary>The step whose next attempt runs only its health check, and is therefore not announced.</summary>
    internal long? RecheckedStep { get; init; }

    /// <summary>Whether a person is reading at a prompt, who has just typed the commands and seen their diff.</summary>
    internal bool IsAtPrompt { get; init; }

    /// <summary>Whether a command's own output has been shown.</summary>
    internal bool HasOutput { get; private set; }

    internal bool IsTruncated => _isTruncated;

    private bool IsOnlyCommand => run.StepCount - _diffSteps.Count <= 1;

    internal override void PrintStatus(string text) => call.Printer.PrintStatus(text);

    internal override void PrintEvent(SessionEvent envelope)
    {
        var payload = envelope.Payload;
        var step = (int)(envelope.StepNumber ?? 0);
        var isDiff = _diffSteps.Contains(step);
        NoteAlterations(envelope, isDiff);
        PrintStepFailure(isReplaced: payload.ChangesWorker);
        _stopHint.Observe(envelope);
        PrepareOutput(envelope, step);
        switch (envelope.Event)
        {
            case "execution.step.output":
                PrintOutputChunk(step, isDiff ? "stderr" : payload.ChunkType, payload.Data, payload.Host);
                break;
            case "execution.inspection.output":
                PrintInspection(step, payload);
                break;
            case "approval.requested":
                foreach (var rule in payload.Rules.Where(rule => rule.Id is "inspection.failed" or "undo.quotes"))
                    PrintStatus(rule.Reason);
                PrintStatus($"waiting for approval ({payload.Quorum}): {CliExecutable.Name} approve {run.Id}");
                break;
            case "approval.vote" when payload.Notes.Length > 0:
                PrintStatus($"{payload.By}: {payload.Notes}");
                break;
            case "execution.step.started" when step == RecheckedStep:
                break;
            case "execution.step.started" when !isDiff && !IsOnlyCommand && session.RunbookId == AdHocCommand.RunbookId:
                AnnounceStep(step);
                break;
            case "session.queued" when payload.Move is { Candidates.Count: > 0, Expected.Count: 0 }:
                _hostFailures.Clear();
                PrintStatus(payload.Detail);
                break;
            case "policy.decided":
                foreach (var rule in payload.Rules.Where(r => r.Id == "target.locked"))
                    PrintStatus($"waiting: {rule.Reason}. For details: {CliExecutable.Name} run why {run.Id}");
                break;
            case "execution.step.hosts":
                PrintHostFailures(envelope, step);
                break;
            case "execution.step.failed" when payload.ExitCode is null || payload.Outcome == "unknown":
                // With one host, the step's failure repeats that of the host.
                if (run.GetOrAddStep(step).HostStates.Count > 1 || !_hostFailures.Remove((step, payload.Reason)))
                    _stepFailure = FormatFailure(payload.Reason, payload.Detail);
                if (payload.Reason is not ("unreachable" or "host_key_changed")) PrintStepFailure(isReplaced: false);
                break;
            case "execution.step.failed" when payload.IsUnchanged && payload.Outcome == "failed" && payload.Reason != "guard_reverted":
                PrintStatus("the command changed nothing, so it needs no rollback");
                break;
        }
    }

    private void NoteAlterations(SessionEvent envelope, bool isDiff)
    {
        _isTruncated |= !isDiff && envelope.Payload.Truncated;
        _isMasked |= !isDiff && envelope.Payload.Redactions.Count > 0;
    }

    /// <summary>A step's failure waits for the next event, which can say that another worker continues it.</summary>
    private void PrintStepFailure(bool isReplaced)
    {
        if (_stepFailure is not null && !isReplaced) PrintStatus(_stepFailure);
        _stepFailure = null;
    }

    private void PrintHostFailures(SessionEvent envelope, int step)
    {
        foreach (var failed in envelope.Payload.Hosts.Where(h => h.State == "failed" && h.Reason != "exit_code"))
        {
            PrintStatus($"{failed.Host}: {FormatFailure(failed.Reason, failed.Detail)}");
            _hostFailures.Add((step, failed.Reason));
        }
    }

    internal override Task CloseAsync()
    {
        PrintStepFailure(isReplaced: false);
        _stopHint.Dispose();
        FlushPartialLines();
        if (run.State != "completed")
            _confirmations.Release();
        return Task.CompletedTask;
    }

    /// <summary>Warns if redirected output differs from what the command wrote.</summary>
    /// <returns>Whether any data was lost.</returns>
    internal bool WarnIfOutputAltered()
    {
        if (call.Context.IsTerminal) return false;
        var isInCluster = session.Steps.Any(step => step.Fields.Any(field => field.Name == "cluster"));
        var copy = isInCluster ? $"{CliExecutable.Name} do CLUSTER kubectl cp POD:PATH FILE" : $"{CliExecutable.Name} cp HOST:PATH FILE";
        if (session.Steps.Any(step => step.Target.Exists))
            return WarnIfTargetOutputAltered();
        if (_hasBinaryOutput)
        {
            PrintStatus("output_not_intact: the command wrote binary data, and only UTF-8 text is delivered unchanged. To get a file, run: "
                + copy);
        }

        if (_isTruncated)
            PrintStatus($"output_not_intact: the output is too large. To get a large file, run: {copy}");
        if (_isMasked && _hasMaskInStdout)
        {
            PrintStatus("output_not_intact: secrets in the output were masked as ***, so do not use it as a copy of the data. "
                + (isInCluster ? $"To get a file, run: {copy}" : "To change a file, edit it on the host, for example with sed -i"));
            return true;
        }

        if (_isMasked) PrintStatus("secrets in the output were masked");
        return _hasBinaryOutput || _isTruncated;
    }

    /// <summary>A cloud has no files to copy or edit.</summary>
    private bool WarnIfTargetOutputAltered()
    {
        if (!_hasBinaryOutput && !_isTruncated && !(_isMasked && _hasMaskInStdout)) return false;
        PrintStatus("output_not_intact: the output was masked, cut or binary, so do not use it as a copy of the data. "
            + "To get it as a download, compress it in the command: 'COMMAND | gzip'");
        return true;
    }

    /// <summary>A queue and its undo have separate steps for each host, whose output still needs the host's name.</summary>
    private static int MeasureQueueHosts(SessionView session)
    {
        var hosts = session.Steps.Where(step => step.LineStep is not null || session.RunbookId == Sessions.PlannedUndo.RunbookId)
            .SelectMany(step => step.Hosts).Select(host => host.Host).ToHashSet(StringComparer.Ordinal);
        return hosts.Count > 1 ? hosts.Max(host => host.Length) : 0;
    }

    private static bool IsDiff(SessionView session, StepView step) =>
        session.RunbookId == AdHocCommand.RunbookId && step.IsGenerated() && step.Connector != "database";

    private static bool IsUndo(SessionView session, StepView step) => session.RunbookId == Sessions.PlannedUndo.RunbookId && !step.IsGenerated();

    private static string FormatFailure(string reason, string detail) => (reason, detail) switch
    {
        (_, "") => reason,
        ("timeout", _) => detail,
        _ => $"{reason}: {detail}",
    };

    /// <summary>Whoever has just typed the commands needs a name only above output or a failure.</summary>
    private void AnnounceStep(int step)
    {
        FlushPartialLines();
        _heading = (step, $"+ {run.GetOrAddStep(step).Name}");
        if (!call.IsInteractive)
            PrintHeading(step);
    }

    private void PrepareOutput(SessionEvent envelope, int step)
    {
        var hasFailed = envelope.Event == "execution.step.failed" || envelope.Payload.Hosts.Any(host => host.State == "failed");
        var isOutput = envelope.Event == "execution.step.output";

        // After a conflict, the user needs to know where the other version is kept.
        if (hasFailed || envelope.Payload.Data.Contains("Warning: ", StringComparison.Ordinal))
            _confirmations.Release();

        // At a prompt, a heading only separates one command's output from another's.
        if (isOutput && IsAtPrompt && !HasOutput && _queueHostWidth == 0)
            _heading = null;
        if (isOutput || hasFailed)
            PrintHeading(step);
        if (isOutput && run.GetOrAddStep(step).TryTakeSandboxNotice())
            PrintStatus(ApiTextFormatter.FormatSandboxNotice("the command"));
        HasOutput |= isOutput && !_diffSteps.Contains(step);
    }

    private void PrintHeading(int step)
    {
        if (_heading is not { } heading || heading.Step != step)
            return;
        PrintStatus(heading.Text);
        _heading = null;
    }

    private void FlushPartialLines()
    {
        foreach (var step in run.Steps)
            foreach (var (stream, line, host) in _output.Flush(step.Number)) WriteOutputLine(step.Number, stream, line, host);
    }

    private void PrintInspection(int step, SessionEventPayload payload)
    {
        var prefix = _queueHostWidth > 0 || session.Steps.Any(other => other.Hosts.Count > 1) ? payload.Host + "  " : "";
        foreach (var line in _output.AppendChunk(step, "inspection", payload.Data, payload.Host))
        {
            if (!line.IsWarning() || _warnings.Add(prefix + line))
                call.Context.Error.WriteLine(TerminalTextEscaper.EscapeMultiline(prefix + line));
        }
    }

    private void PrintOutputChunk(int step, string stream, string data, string host)
    {
        if (stream == "stdout")
        {
            var text = _stdoutTail + data;
            _hasMaskInStdout |= text.Contains("***", StringComparison.Ordinal);
            _stdoutTail = text[Math.Max(0, text.Length - 2)..];
        }

        // The worker replaces NUL and invalid UTF-8 with this character.
        _hasBinaryOutput |= stream == "stdout" && data.Contains('\uFFFD', StringComparison.Ordinal);
        if (stream == "stdout" && !call.Context.IsTerminal && run.GetOrAddStep(step).HostStates.Count <= 1 && IsOnlyCommand)
            call.Context.Out.Write(data);
        else foreach (var line in _output.AppendChunk(step, stream, data, host)) WriteOutputLine(step, stream, line, host);
    }

    private void WriteOutputLine(int step, string stream, string line, string host)
    {
        // Prefix lines with the host name only if the command has several hosts.
        var watched = run.GetOrAddStep(step);
        var width = watched.HostStates.Count > 1 ? watched.MaxHostNameLength : _queueHostWidth;
        var text = width > 0 ? $"{host.PadRight(width)}  {line}" : line;
        var writer = stream == "stdout" ? call.Context.Out : call.Context.Error;
        // Write the text unchanged to a file or pipe, but escape control characters for a terminal.
        text = call.Context.IsTerminal ? TerminalTextEscaper.EscapeMultiline(text) : text;
        if (!IsAtPrompt || !_undoSteps.Contains(step) || !_confirmations.TryHold(line, () => writer.WriteLine(text)))
            writer.WriteLine(text);
    }
}
