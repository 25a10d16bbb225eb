using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Names the ticket of a change while it can still be withdrawn, because undoing that ticket also undoes the change.</summary>
internal static class TicketNotice
{
    internal static void Print(ApiCommandContext call, SessionView run)
    {
        var hasTicket = run.TicketId.Length > 0 && !Sessions.GeneratedTicket.IsGenerated(run.TicketId);
        if (hasTicket && !call.Printer.IsJson && !run.Steps.All(RunIdResolver.IsRead))
            call.Printer.PrintStatus($"ticket {run.TicketId}");
    }
}
