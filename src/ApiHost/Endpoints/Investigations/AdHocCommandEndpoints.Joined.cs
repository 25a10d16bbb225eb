using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks;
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

    private static (StandaloneRequest Request, bool UsesJoined) ReadStartRequest(JsonBody body) => (
        ReadStandaloneRequest(body),
        body.Flag(CommandStreamNames.UseJoinedField, "Without 'ticket_id', use the only open investigation that you have joined") == true);

    // A selector can match other hosts in each investigation's environment, but a name cannot.
    private static bool HasNamedTarget(AdHocCommand command) => command.Hosts.IsEmpty
        ? (command.Cluster ?? command.Database) is not null
        : !command.Hosts.Any(host => host.AsSpan().ContainsAny('=', '*'));

    private static string FormatTickets(List<Investigation> joined)
    {
        var text = string.Join(',', joined.Select(investigation => Uri.EscapeDataString(investigation.TicketId)));
        if (text.Length <= CommandStreamNames.MaxJoinedTicketsLength) return text;
        return text[..text.LastIndexOf(',', CommandStreamNames.MaxJoinedTicketsLength)];
    }

    private async Task<StandaloneRequest?> SelectJoinedOrWriteProblemAsync(HttpContext context, Actor actor, StandaloneRequest request)
    {
        var joined = await service.ListJoinedAsync(actor, request.Environment, context.RequestAborted);
        if (joined.Count <= 1) return request with { Ticket = joined.FirstOrDefault()?.TicketId };
        if (request.Body.Command is { } command && command.GetAllCommands().All(HasNamedTarget))
        {
            context.Response.Headers[CommandStreamNames.JoinedTicketsHeader] = FormatTickets(joined);
            return request;
        }

        await ProblemResponseWriter.WriteValidationErrorAsync(context, "ticket_id", "is required because you have joined several investigations");
        return null;
    }
}
