using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Redacts secrets from worker frames before they are stored. Workers already redact the values that they leased; this is a second line of
/// defense against a worker that did not. Use one instance per channel. Not thread-safe.
/// </summary>
public sealed class FrameRedaction(RedactionRules rules) : IDisposable
{
    /// <summary>The maximum number of output streams that are tracked across frames. At the limit, all streams are reset.</summary>
    private const int MaxRuns = 256;

    private readonly Redactor _redactor = new(rules);
    private readonly Dictionary<Run, RedactionStream> _streams = [];

    /// <summary>Returns the frame with secrets redacted from all of its text fields.</summary>
    public SessionFrame Pass(SessionFrame frame) => frame switch
    {
        StepOutputFrame output => Output(output),
        StepResultFrame result => Result(result),
        AssignmentAckFrame { Reason: not null } ack => ack with { Reason = _redactor.Text(ack.Reason) },
        PreflightFrame preflight when preflight.Checks.Any(c => c.Detail is not null) =>
            preflight with { Checks = [.. preflight.Checks.Select(c => c.Detail is null ? c : c with { Detail = _redactor.Text(c.Detail) })] },
        _ => frame,
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        Forget();
        _redactor.Dispose();
    }

    private void Forget()
    {
        foreach (var stream in _streams.Values) stream.Dispose();
        _streams.Clear();
    }

    private StepOutputFrame Output(StepOutputFrame frame)
    {
        var run = new Run(frame.SessionId, frame.StepNumber, frame.Attempt, frame.IsRollback, frame.ChunkType);
        if (!_streams.TryGetValue(run, out var stream))
        {
            if (_streams.Count == MaxRuns) Forget();
            _streams[run] = stream = _redactor.Open();
        }

        var shown = Encoding.UTF8.GetString(stream.Push(Encoding.UTF8.GetBytes(frame.Data))) + Encoding.UTF8.GetString(stream.Cut());
        if (!frame.Hosts.IsDefaultOrEmpty)
            frame = frame with { Hosts = [.. frame.Hosts.Select(h => h with { Detail = Text(h.Detail), Outputs = Found(h.Outputs) })] };
        return string.Equals(shown, frame.Data, StringComparison.Ordinal) || !stream.HasMasked ? frame : frame with { Data = shown };
    }

    private StepResultFrame Result(StepResultFrame frame)
    {
        foreach (var type in (ReadOnlySpan<string>)["stdout", "stderr", "status"])
            End(new Run(frame.SessionId, frame.StepNumber, frame.Attempt, frame.IsRollback, type));
        return frame with { Stdout = Text(frame.Stdout), Stderr = Text(frame.Stderr), Detail = Text(frame.Detail), Outputs = Found(frame.Outputs) };
    }

    private ImmutableArray<NamedValue> Found(ImmutableArray<NamedValue> values) =>
        values.IsDefaultOrEmpty ? values : [.. values.Select(v => v with { Value = Text(v.Value)! })];

    private string? Text(string? text) => string.IsNullOrEmpty(text) ? text : _redactor.Text(text);

    private void End(Run run)
    {
        if (_streams.Remove(run, out var stream)) stream.Dispose();
    }

    private readonly record struct Run(SessionId Session, int Step, int Attempt, bool IsRollback, string Type);
}
