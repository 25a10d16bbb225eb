using System.Net;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Notifications;

/// <summary>An admin manages all deliveries, but sees nothing of another team's run, and no private command.</summary>
public sealed class NotificationRedactor(RunAudience audience)
{
    public async Task<NotificationView> RedactAsync(Actor actor, NotificationView view, CancellationToken cancellationToken)
    {
        if (view.SessionId is not { } session)
            return view;
        if (await audience.IsPrivateAsync(actor.Tenant, session, cancellationToken))
            view = view with { Title = null };
        if (await audience.CanViewAsync(actor.Tenant, session, actor.Roles, cancellationToken))
            return view;

        // The error of a failed ticket search names the ticket.
        var error = view.LastStatus == (int)HttpStatusCode.NotFound ? "HTTP 404" : view.LastError;
        return view with { SessionId = null, ApprovalId = null, TicketId = null, Title = null, LastError = error };
    }
}
