using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Finds the investigation that a command refers to.</summary>
internal static class InvestigationResolver
{
    internal const string CollectionPath = "/api/v1/investigations";

    /// <summary>The environment variable that sets the default ticket for a terminal.</summary>
    internal const string TicketVariableName = "CAVRA_TICKET";

    internal static string GetApiPath(JsonElement investigation, string suffix = "") =>
        $"{CollectionPath}/{investigation.GetText("investigation_id")}{suffix}";

    /// <summary>Returns the most recent investigation for a ticket.</summary>
    /// <exception cref="CliFailureException">The ticket has no matching investigation.</exception>
    internal static async Task<JsonElement> GetLatestForTicketAsync(ApiCommandContext call, string ticket, bool openOnly = false)
    {
        var page = await call.Api.GetAsync(
            $"{CollectionPath}?limit=1&ticket_id={Uri.EscapeDataString(ticket)}{(openOnly ? "&state=open" : "")}", call.CancellationToken);
        return page.GetItems("items").FirstOrDefault() is { ValueKind: JsonValueKind.Object } found ? found
            : throw new CliFailureException(
                $"no {(openOnly ? "open " : "")}investigation found for {ticket}. To open one: {CliExecutable.Name} investigate {ticket} "
                    + "--environment ENV --reason TEXT");
    }

    /// <summary>
    /// Returns the open investigation for the specified ticket or, if no ticket is specified, the only one that the user has joined.
    /// </summary>
    /// <exception cref="CliFailureException">No investigation matches, or more than one does.</exception>
    internal static async Task<JsonElement> ResolveOpenInvestigationAsync(ApiCommandContext call, string? ticket)
    {
        if ((ticket ?? call.Context.GetVariable(TicketVariableName)) is { } ticketId)
            return await GetLatestForTicketAsync(call, ticketId, openOnly: true);
        var subject = (await call.Api.GetAsync("/api/v1/me", call.CancellationToken)).GetText("subject");
        var open = await PagedListReader.ReadAllPagesAsync(call, CollectionPath + "?state=open&limit=200");
        var joined = open.GetItems("items").Where(i => i.GetItems("people").Any(p => p.GetString() == subject)).ToList();
        return joined switch
        {
            [var only] => only,
            [] => throw new CliFailureException(
                $"you are not part of an open investigation. To open or join one: {CliExecutable.Name} investigate TICKET", ExitCodes.Usage),
            _ => throw new CliFailureException(
                $"you are part of several investigations. Select one with --ticket {string.Join(" or ", joined.Select(i => i.GetText("ticket_id")))}, or "
                    + $"set {TicketVariableName}.", ExitCodes.Usage),
        };
    }
}
