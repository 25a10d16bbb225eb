using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Finds the investigation that a command refers to.</summary>
internal static class InvestigationApi
{
    internal const string Root = "/api/v1/investigations";

    /// <summary>The environment variable that sets the default ticket for a terminal.</summary>
    internal const string Variable = "CAVRA_TICKET";

    internal static string Path(JsonElement investigation, string rest = "") => $"{Root}/{investigation.Text("investigation_id")}{rest}";

    /// <summary>Returns the most recent investigation for a ticket.</summary>
    /// <exception cref="CliFailureException">The ticket has no matching investigation.</exception>
    internal static async Task<JsonElement> Newest(ApiCall call, string ticket, bool isOpen = false)
    {
        var page = await call.Api.GetAsync($"{Root}?limit=1&ticket_id={Uri.EscapeDataString(ticket)}{(isOpen ? "&state=open" : "")}", call.Stop);
        return page.Items("items").FirstOrDefault() is { ValueKind: JsonValueKind.Object } found ? found
            : throw new CliFailureException(
                $"no {(isOpen ? "open " : "")}investigation found for {ticket}. To open one: {ThisCommand.Name} investigate {ticket} "
                    + "--environment ENV --reason TEXT");
    }

    /// <summary>
    /// Returns the open investigation for the specified ticket or, if no ticket is specified, the only one that the user has joined.
    /// </summary>
    /// <exception cref="CliFailureException">No investigation matches, or more than one does.</exception>
    internal static async Task<JsonElement> Current(ApiCall call, string? ticket)
    {
        if ((ticket ?? call.Context.Variable(Variable)) is { } named) return await Newest(call, named, isOpen: true);
        var me = (await call.Api.GetAsync("/api/v1/me", call.Stop)).Text("subject");
        var open = await WholeList.Read(call, Root + "?state=open&limit=200");
        var mine = open.Items("items").Where(i => i.Items("people").Any(p => p.GetString() == me)).ToList();
        return mine switch
        {
            [var only] => only,
            [] => throw new CliFailureException(
                $"you are not part of an open investigation. To open or join one: {ThisCommand.Name} investigate TICKET", ExitCodes.Usage),
            _ => throw new CliFailureException(
                $"you are part of several investigations. Select one with --ticket {string.Join(" or ", mine.Select(i => i.Text("ticket_id")))}, or "
                    + $"set {Variable}.", ExitCodes.Usage),
        };
    }
}
