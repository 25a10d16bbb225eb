using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Selects the investigation that the caller has joined, which saves a client from listing them first.</summary>
internal sealed partial class AdHocCommandEndpoints
{
    private static readonly ImmutableArray<ResponseHeaderDoc> InvestigationHeaders =
    [
        new(CommandStreamNames.OpenedHeader, "Present if the command opened its ticket's investigation", QueryParameterDoc.BooleanSchema),
        new(CommandStreamNames.JoinedTicketsHeader,
            "Present if 'use_joined' found several investigations and used none. Lists the newest tickets, URL-encoded and separated by commas",
            """{"type":"string"}"""),
    ];

    private static (StandaloneRequest Request, bool UsesJoined) ReadRequestAndSelection(JsonBody body) => (
        ReadStandaloneRequest(body),
        body.Flag(CommandStreamNames.UseJoinedField,
            "Without 'ticket_id', use the only open investigation that you have joined in the targets' environment. One that you only named in a "
                + "command counts until it has been idle for an hour, and only for requests with the same Cavra-Terminal header") == true);

    private static string FormatTickets(List<Investigation> joined)
    {
        var text = string.Join(',', joined.Select(investigation => Uri.EscapeDataString(investigation.TicketId)));
        if (text.Length <= CommandStreamNames.MaxJoinedTicketsLength) return text;
        return text[..text.LastIndexOf(',', CommandStreamNames.MaxJoinedTicketsLength)];
    }

    private async Task<StandaloneRequest?> SelectJoinedOrWriteProblemAsync(HttpContext context, Actor actor, StandaloneRequest request)
    {
        var joined = await service.ListJoinedAsync(actor, TerminalReader.Read(context), request.Environment, context.RequestAborted);
        var hasClearEnvironment = false;
        if (joined.Count > 0 && request.Body.Command is { } command && command.GetAllCommands().Any(each => each.HasTargets))
        {
            var environments = await targets.FindEnvironmentsAsync(actor.Tenant, command, context.RequestAborted);
            joined.RemoveAll(investigation => !environments.Contains(InvestigationService.GetEnvironment(investigation)));
            hasClearEnvironment = environments.Length == 1 || request.Environment is not null;
        }

        if (joined.Count <= 1) return request with { Ticket = joined.FirstOrDefault()?.TicketId };
        if (hasClearEnvironment)
        {
            context.Response.Headers[CommandStreamNames.JoinedTicketsHeader] = FormatTickets(joined);
            return request;
        }

        await ProblemResponseWriter.WriteValidationErrorAsync(context, "ticket_id", "is required because you have joined several investigations");
        return null;
    }
}
