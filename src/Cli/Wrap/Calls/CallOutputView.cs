using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>Writes a run's output as the real program would, and notes whatever makes the result differ from that program's.</summary>
/// <param name="isTransfer">Whether the run copies a file, so that its standard output is Cavra's own.</param>
internal sealed class CallOutputView(CallContext context, long run, string ticket, bool isTransfer) : SessionWatchView
{
    private bool _isTruncated;
    private bool _isBinary;
    private bool _hasRedactions;
    private bool _hasMask;

    // A mask can be split between two chunks.
    private string _tail = "";

    /// <summary>The last failure of a step, or null.</summary>
    internal SessionEventPayload? Failure { get; private set; }

    internal long? FailedStep { get; private set; }

    /// <summary>Who rejected the request and why, or null.</summary>
    internal string? Rejection { get; private set; }

    /// <inheritdoc cref="WrappedCall.TranslateOutput"/>
    internal Func<string, string>? Translate { get; init; }

    /// <summary>Whether the steps before an approval only prepare the call's command.</summary>
    internal bool PlansFirst { get; init; }

    internal bool IsRolledBack { get; private set; }

    internal bool HasStarted { get; private set; }

    /// <summary>What a preview has printed last, which explains its failure.</summary>
    internal string PreviewTail { get; private set; } = "";

    internal bool IsMasked => _hasRedactions && _hasMask;

    /// <summary>Returns how standard output differs from what the program wrote, or null.</summary>
    internal string? FindDamage()
    {
        if (_isTruncated)
            return "its output is too large, and was cut";
        if (_isBinary)
            return "its output is binary data, and only UTF-8 text arrives unchanged";
        return IsMasked ? "secrets in its output were masked as ***" : null;
    }

    internal override void PrintStatus(string text) => context.Notify(text);

    internal override void PrintEvent(SessionEvent envelope)
    {
        var payload = envelope.Payload;
        if (envelope.Event.StartsWith("execution.step.", StringComparison.Ordinal))
        {
            _isTruncated |= payload.Truncated;
            _hasRedactions |= payload.Redactions.Count > 0;
        }

        switch (envelope.Event)
        {
            case "execution.step.started":
                HasStarted = true;
                break;
            case "execution.step.output" when !payload.IsRollback:
                Write(payload.ChunkType, Translate?.Invoke(payload.Data) ?? payload.Data);
                break;
            case "execution.inspection.output":
                PreviewTail = KeepEnd(PreviewTail + payload.Data, 2000);
                break;
            case "approval.requested":
                HasStarted &= !PlansFirst;
                foreach (var rule in payload.Rules.Where(rule => rule.Id == "undo.quotes"))
                    PrintStatus(rule.Reason);
                PrintStatus($"waiting for approval of run {run} (ticket {ticket}): {context.FormatLink(run)}");
                break;
            case "approval.vote" when !payload.Approved:
                Rejection = payload.Notes.Length > 0 ? $"{payload.By}: {payload.Notes}" : payload.By;
                break;
            case "policy.decided":
                foreach (var rule in payload.Rules.Where(rule => rule.Id == "target.locked"))
                    PrintStatus($"run {run} (ticket {ticket}) is waiting: {rule.Reason}");
                break;
            case "execution.step.failed":
                Failure = payload;
                FailedStep = envelope.StepNumber;
                break;
            case "execution.rollback.started":
                IsRolledBack = true;
                break;
        }
    }

    private static string KeepEnd(string text, int length) => text[Math.Max(0, text.Length - length)..];

    private void Write(string stream, string data)
    {
        if (stream == "status" && !isTransfer)
        {
            // The worker's own remarks include those about the Secrets that it has masked.
            _hasRedactions = true;
            foreach (var line in data.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                PrintStatus(line);
        }

        if (stream == "stderr")
            context.Console.Error.Write(context.Console.IsErrorTerminal ? TerminalTextEscaper.EscapeMultiline(data) : data);
        if (stream != "stdout" || isTransfer)
            return;

        _hasMask |= (_tail + data).Contains("***", StringComparison.Ordinal);
        _tail = KeepEnd(_tail + data, 2);

        // The worker replaces NUL and invalid UTF-8 with this character.
        _isBinary |= data.Contains('\uFFFD', StringComparison.Ordinal);
        context.Console.Out.Write(context.Console.IsTerminal ? TerminalTextEscaper.EscapeMultiline(data) : data);
    }
}
