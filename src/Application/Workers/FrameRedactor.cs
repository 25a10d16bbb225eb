using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Redacts secrets from worker frames before they are stored. Workers already redact the values that they leased; this is a second line of
/// defense against a worker that did not. Use one instance per channel. Not thread-safe.
/// </summary>
public sealed class FrameRedactor(RedactionRules rules) : IDisposable
{
    /// <summary>From this many open streams on, opening another one closes the least recently used stream that has no pending match.</summary>
    private const int MaxIdleStreams = 256;

    /// <summary>At this many open streams, the least recently used one is closed even if it has a pending match.</summary>
    private const int MaxStreams = 4096;

    private readonly Redactor _redactor = new(rules);

    // The least recently used stream comes first.
    private readonly OrderedDictionary<OutputStreamKey, RedactionStream> _streams = [];

    /// <summary>Returns the frame with secrets redacted from all of its text fields.</summary>
    public SessionFrame RedactFrame(SessionFrame frame) => frame switch
    {
        StepOutputFrame output => RedactOutputFrame(output),
        StepResultFrame result => RedactResultFrame(result),
        AssignmentAckFrame { Reason: not null } ack => ack with { Reason = _redactor.MaskText(ack.Reason) },
        PreflightFrame preflight when preflight.Checks.Any(c => c.Detail is not null) =>
            preflight with { Checks = [.. preflight.Checks.Select(c => c.Detail is null ? c : c with { Detail = _redactor.MaskText(c.Detail) })] },
        _ => frame,
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var stream in _streams.Values) stream.Dispose();
        _streams.Clear();
        _redactor.Dispose();
    }

    private RedactionStream GetOrOpenStream(OutputStreamKey key)
    {
        if (!_streams.Remove(key, out var stream) && _streams.Count >= MaxIdleStreams)
        {
            if (_streams.FirstOrDefault(s => !s.Value.HasPendingMatch) is { Value: not null } idle) CloseStream(idle.Key);
            else if (_streams.Count >= MaxStreams) CloseStream(_streams.GetAt(0).Key);
        }

        return _streams[key] = stream ?? _redactor.OpenStream();
    }

    private StepOutputFrame RedactOutputFrame(StepOutputFrame frame)
    {
        if (frame.FileChange is { } change)
            frame = frame with { FileChange = change with { Path = RedactText(change.Path)! } };
        if (frame.KubernetesRequest is { } request)
            return frame with { Data = "", KubernetesRequest = request with { Name = RedactText(request.Name) } };
        var stream = GetOrOpenStream(new(frame.SessionId, frame.StepNumber, frame.Attempt, frame.IsRollback, frame.ChunkType));
        var redacted = Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(frame.Data))) + Encoding.UTF8.GetString(stream.FlushAll());
        if (!frame.Hosts.IsDefaultOrEmpty)
            frame = frame with { Hosts = [.. frame.Hosts.Select(h => h with { Detail = RedactText(h.Detail), Outputs = RedactValues(h.Outputs) })] };
        return string.Equals(redacted, frame.Data, StringComparison.Ordinal) || !stream.HasMasked ? frame : frame with { Data = redacted };
    }

    private StepResultFrame RedactResultFrame(StepResultFrame frame)
    {
        foreach (var type in (ReadOnlySpan<string>)["stdout", "stderr", "status", "hosts"])
            CloseStream(new OutputStreamKey(frame.SessionId, frame.StepNumber, frame.Attempt, frame.IsRollback, type));
        return frame with
        {
            Stdout = RedactText(frame.Stdout),
            Stderr = RedactText(frame.Stderr),
            Detail = RedactText(
            frame.Detail),
            Outputs = RedactValues(frame.Outputs),
            ShellChanges = frame.ShellChanges.IsDefault
                ? default
                : [.. frame.ShellChanges.Select(state => state with { Variables = [.. state.Variables.Select(RedactVariable)] })],
        };
    }

    // Never pass a mask on as a value. A step that needs the variable fails instead.
    private ShellVariable RedactVariable(ShellVariable variable) =>
        ShellStates.GetPlainValues(variable).Any(v => v is null || _redactor.ContainsSecret(v))
        ? new(variable.Name) { Exported = variable.Exported, Problem = "its value contains a secret that the server detected but the worker did not mask" }
        : variable with { Problem = RedactText(variable.Problem) };

    private ImmutableArray<NamedValue> RedactValues(ImmutableArray<NamedValue> values) =>
        values.IsDefaultOrEmpty ? values : [.. values.Select(v => v with { Value = RedactText(v.Value)! })];

    private string? RedactText(string? text) => string.IsNullOrEmpty(text) ? text : _redactor.MaskText(text);

    private void CloseStream(OutputStreamKey key)
    {
        if (_streams.Remove(key, out var stream)) stream.Dispose();
    }

    private readonly record struct OutputStreamKey(SessionId Session, int Step, int Attempt, bool IsRollback, string Type);
}
