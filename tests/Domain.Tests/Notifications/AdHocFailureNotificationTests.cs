using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Notifications;

public sealed class AdHocFailureNotificationTests
{
    [Theory]
    [InlineData(false, true, "session.failed", "session.failed")]
    [InlineData(true, true, "", "incident.resolved")]
    [InlineData(true, false, "", "")]
    public void Failure_DefaultChannels_HearOfChangesAndCloseIncidentsOfReads(bool isRead, bool wasApproved, string chat, string pager)
    {
        var plan = Steps(1, s => s with { IsProvenReadOnly = isRead, OnFailure = OnFailure.Fail }) with { RunbookId = AdHocCommand.RunbookId };
        var scenario = new SessionScenario(wasApproved ? plan.WithGatesAt(1) : plan).AssignWorker();
        if (wasApproved) scenario.CastVote(approved: true);

        scenario.FailStep();

        ListEvents(tracksIncidents: false, hasDefaultEvents: true).ShouldBe(chat);
        ListEvents(tracksIncidents: true, hasDefaultEvents: true).ShouldBe(pager);
        ListEvents(tracksIncidents: true, hasDefaultEvents: false).ShouldBe("session.failed");

        string ListEvents(bool tracksIncidents, bool hasDefaultEvents)
        {
            var channel = new NotificationSubscription("c", NotificationSubscription.GetDefaultEvents(tracksIncidents))
            {
                TracksIncidents = tracksIncidents,
                SkipsAdHocFailures = hasDefaultEvents,
            };
            var rows = SessionNotificationBuilder.BuildOutboxRows(null, scenario.Current, scenario.Events, []);
            return string.Join(' ', rows.Where(channel.ShouldQueue).Select(row => row.EventType));
        }
    }
}
