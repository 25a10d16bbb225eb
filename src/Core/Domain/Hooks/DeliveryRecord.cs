using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>Gathers what the alerts of a delivery led to. Its size is bounded, however many alerts there are.</summary>
internal sealed class DeliveryRecord
{
    private readonly Dictionary<AlertOutcome, int> _counts = [];
    private readonly List<DeliveredAlert> _alerts = [];

    internal static DeliveredAlert Of(RoutedAlert alert, SessionId? session) => new()
    {
        Fingerprint = alert.Fingerprint,
        Status = alert.Status,
        Summary = alert.Summary,
        Outcome = AlertOutcome.Noted,
        Rule = alert.Rule,
        AlsoFits = alert.AlsoFits,
        TicketId = alert.Run?.TicketId,
        SessionId = session,
    };

    internal void Add(DeliveredAlert alert)
    {
        var count = _counts.GetValueOrDefault(alert.Outcome);
        _counts[alert.Outcome] = count + 1;
        // More of one outcome than are listed would be left out anyway.
        if (count < HookDelivery.MaxListed) _alerts.Add(alert);
    }

    internal HookDelivery Make(DateTimeOffset now, string? ip) => new()
    {
        DeliveryId = 0,
        ReceivedAt = now,
        Ip = ip,
        Counts = [.. _counts.OrderBy(c => c.Key).Select(c => new OutcomeCount(c.Key, c.Value))],
        Alerts = [.. _alerts.OrderBy(a => a.Outcome).Take(HookDelivery.MaxListed)],
    };
}
