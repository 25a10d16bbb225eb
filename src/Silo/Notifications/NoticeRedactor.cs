using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Masks secrets in outgoing notifications, with the same rules as for step output. A chat or ticket has more readers than the run and
/// retains its messages.
/// </summary>
internal sealed class NoticeRedactor(RedactionRules rules) : IDisposable
{
    private readonly Redactor _redactor = new(rules);

    /// <summary>Returns a copy of the notice with secrets masked.</summary>
    public NotificationContent RedactNotice(NotificationContent notice) =>
        notice with { Payload = _redactor.MaskJson(notice.Payload), Details = notice.Details is { } details ? RedactDetails(details) : null };

    public string MaskText(string text) => _redactor.MaskText(text);

    /// <inheritdoc/>
    public void Dispose() => _redactor.Dispose();

    private ApprovalNotificationDetails RedactDetails(ApprovalNotificationDetails details) => details with
    {
        Reason = _redactor.MaskText(details.Reason),
        Steps = [.. details.Steps.Select(s => s with { Name = _redactor.MaskText(s.Name), Command = FormatCommand(s.Command) })],
        PriorStepOutputs =
            [.. details.PriorStepOutputs.Select(f => f with { Summary = _redactor.MaskText(f.Summary), Output = _redactor.MaskText(f.Output) })],
    };

    // A secret can be recognized by its input's name or by its position in the command, so both forms are masked.
    private string FormatCommand(string command)
    {
        var shown = ScriptInputFormatter.RemoveHeader(PrivateDiffFilter.FilterCommand(command));
        return _redactor.MaskText(ScriptInputFormatter.ShowValues(_redactor.MaskText(shown)));
    }
}
