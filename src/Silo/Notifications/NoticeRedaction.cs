using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Masks secrets in outgoing notifications, with the same rules as for step output. A chat or ticket has more readers than the run and
/// retains its messages.
/// </summary>
internal sealed class NoticeRedaction(RedactionRules rules) : IDisposable
{
    private readonly Redactor _redactor = new(rules);

    /// <summary>Returns a copy of the notice with secrets masked.</summary>
    public Notice Of(Notice notice) =>
        notice with { Payload = _redactor.Json(notice.Payload), Details = notice.Details is { } shown ? Of(shown) : null };

    /// <inheritdoc/>
    public void Dispose() => _redactor.Dispose();

    private NoticeDetails Of(NoticeDetails details) => details with
    {
        Reason = _redactor.Text(details.Reason),
        Steps = [.. details.Steps.Select(s => s with { Name = _redactor.Text(s.Name), Command = _redactor.Text(s.Command) })],
        Findings = [.. details.Findings.Select(f => f with { About = _redactor.Text(f.About), Output = _redactor.Text(f.Output) })],
    };
}
