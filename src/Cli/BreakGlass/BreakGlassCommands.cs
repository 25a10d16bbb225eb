using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.BreakGlass;

/// <summary>Implements <c>cavra break-glass</c>, which manages emergency access.</summary>
internal static class BreakGlassCommands
{
    internal static Command Create(CliContext context) =>
        new(
            "break-glass",
            "Manage emergency access for a ticket\n"
                + "Use emergency access when the required approvers are unavailable. One admin requests access, and a second admin confirms the "
                + "request. While access is active, an admin can approve the ticket's steps in place of those approvers with "
                + "`cavra approve ID --role admin`. Afterward, an auditor reviews and closes the request."
        )
        {
            CreateRequestCommand(context),
            CreateConfirmCommand(context),
            CreateDeclineCommand(context),
            CreateReviewCommand(context),
            CreateListCommand(context),
            EmergencyLoginCommand.Create(context),
        };

    private static Command CreateRequestCommand(CliContext context)
    {
        var ticket = new Option<string>("--ticket", "-t")
        {
            Description = "Ticket for which you need emergency access",
            Required = true,
            HelpName = "TICKET",
        };
        var reason = new Option<string>("--reason", "-r") { Description = "Reason, recorded in the audit log", Required = true, HelpName = "TEXT" };
        var hours = new Option<int>("--hours") { Description = "Number of hours that the emergency access lasts, from 1 to 4", DefaultValueFactory = _ => 1, HelpName = "N" };
        var command = new Command("request", "Request emergency access, which another admin must confirm\nEmergency access lets an admin approve a ticket's steps when the required approvers are unavailable.") { ticket, reason, hours };
        return command.WithApiHandler(context, "admin", async call => PrintBreakGlassRequest(call, await call.Client.BreakGlass.PostAsync(
            new BreakGlassRequest { TicketId = call.GetValue(ticket), Reason = call.GetValue(reason), Hours = call.GetValue(hours) },
            call.CancellationToken)));
    }

    private static Command CreateConfirmCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var command = new Command("confirm", "Confirm another admin's request and activate emergency access") { id };
        return command.WithApiHandler(context, "admin2", async call =>
            PrintBreakGlassRequest(call, await call.Client.BreakGlass[call.GetValue(id)].Confirm.PostAsync(call.CancellationToken)));
    }

    private static Command CreateDeclineCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var command = new Command("decline", "Withdraw or reject a request that is not confirmed yet") { id };
        return command.WithApiHandler(context, "admin", async call =>
            PrintBreakGlassRequest(call, await call.Client.BreakGlass[call.GetValue(id)].Decline.PostAsync(call.CancellationToken)));
    }

    private static Command CreateReviewCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var notes = new Option<string>("--notes", "-n") { Description = "Review comment that describes how the emergency access was used", Required = true, HelpName = "TEXT" };
        var command = new Command(
            "review",
            "Review and close an emergency access request (auditors only)\n"
                + "If the emergency access is still active, it ends immediately.") { id, notes };
        return command.WithApiHandler(context, "auditor", async call => PrintBreakGlassRequest(
            call,
            await call.Client.BreakGlass[call.GetValue(id)].Review.PostAsync(
                new BreakGlassReview { Notes = call.GetValue(notes) }, call.CancellationToken)));
    }

    private static Command CreateListCommand(CliContext context)
    {
        var command = new Command("list", "List emergency access (break-glass) requests, newest first");
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var page = await call.Client.BreakGlass.GetAsync(new() { Limit = 200 }, call.CancellationToken);
            await call.LoadNamesAsync();
            return call.Printer.PrintPage(
                page,
                "no break-glass requests",
                new("ID", item => item.BreakGlassId),
                new("TICKET", item => item.TicketId),
                new("STATE", item => item.State),
                new("REQUESTED BY", item => call.Printer.FormatPerson(item.RequestedBy)),
                new("CONFIRMED BY", item => call.Printer.FormatPerson(item.ConfirmedBy)),
                new("UNTIL", item => item.ExpiresAt.ToLocalTimeText()),
                new("REVIEW DUE", item => item.ReviewDueAt.ToLocalTimeText()),
                new("REASON", item => item.Reason) { IsFreeText = true });
        });
    }

    private static Argument<string> CreateIdArgument() => new("ID") { Description = "ID of the emergency access request. To find it, run `cavra break-glass list`." };

    private static int PrintBreakGlassRequest(ApiCommandContext call, BreakGlassItem request)
    {
        if (call.Printer.TryPrintJson(request)) return ExitCodes.Ok;
        call.Printer.PrintFields(
            ("break-glass", request.BreakGlassId),
            ("state", request.State),
            ("ticket", request.TicketId),
            ("requested by", request.RequestedBy),
            ("confirmed by", request.ConfirmedBy),
            ("declined by", request.DeclinedBy),
            ("until", request.ExpiresAt.ToLocalTimeText()),
            ("review due", request.ReviewDueAt.ToLocalTimeText()));
        return ExitCodes.Ok;
    }
}
