using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Hooks;

/// <summary>Collects the outcomes of a delivery's alerts. The result has a bounded size regardless of the number of alerts.</summary>
internal sealed class HookDeliveryBuilder
{
    private readonly Dictionary<AlertOutcome, int> _counts = [];
    private readonly List<DeliveredAlert> _alerts = [];

    internal static DeliveredAlert CreateAlertEntry(RoutedAlert alert, SessionId? session) => new()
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
        // The final list is capped at this size, so there is no need to keep more alerts per outcome.
        if (count < HookDelivery.MaxListedAlerts) _alerts.Add(alert);
    }

    internal HookDelivery Build(DateTimeOffset now, string? ip) => new()
    {
        DeliveryId = 0,
        ReceivedAt = now,
        Ip = ip,
        Counts = [.. _counts.OrderBy(c => c.Key).Select(c => new OutcomeCount(c.Key, c.Value))],
        Alerts = [.. _alerts.OrderBy(a => a.Outcome).Take(HookDelivery.MaxListedAlerts)],
    };
}
