using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Selects the investigation that the caller has joined, which saves a client from listing them first.</summary>
internal sealed partial class AdHocCommandEndpoints
{
    private static string FormatTickets(List<Investigation> joined)
    {
        var text = string.Join(',', joined.Select(investigation => Uri.EscapeDataString(investigation.TicketId)));
        if (text.Length <= CommandStreamNames.MaxJoinedTicketsLength) return text;
        return text[..text.LastIndexOf(',', CommandStreamNames.MaxJoinedTicketsLength)];
    }

    private async Task<EditResult<StandaloneRequest>> SelectJoinedAsync(HttpContext context, Actor actor, StandaloneRequest request)
    {
        var joined = await service.ListJoinedAsync(actor, TerminalReader.Read(context), request.Environment, context.RequestAborted);
        var hasClearEnvironment = false;
        if (joined.Count > 0 && request.Body.Command is { } command && command.GetAllCommands().Any(each => each.HasTargets))
        {
            var environments = await targets.FindEnvironmentsAsync(actor.Tenant, command, context.RequestAborted);
            joined.RemoveAll(investigation => !environments.Contains(InvestigationService.GetEnvironment(investigation)));
            hasClearEnvironment = environments.Length == 1 || request.Environment is not null;
        }

        if (joined.Count <= 1) return new(request with { Ticket = joined.FirstOrDefault()?.TicketId });
        if (!hasClearEnvironment)
            return EditResult<StandaloneRequest>.ForInvalidField("ticket_id", "is required because you have joined several investigations");
        context.Response.Headers[CommandStreamNames.JoinedTicketsHeader] = FormatTickets(joined);
        return new(request);
    }
}
