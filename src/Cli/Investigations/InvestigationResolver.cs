using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Finds the investigation that a command refers to.</summary>
internal static class InvestigationResolver
{
    /// <summary>The environment variable that sets the default ticket for a terminal.</summary>
    internal const string TicketVariableName = "CAVRA_TICKET";

    private const int MaxListedTickets = 3;

    /// <summary>Returns the most recent investigation for a ticket.</summary>
    /// <exception cref="CliFailureException">The ticket has no matching investigation.</exception>
    internal static async Task<Investigation> GetLatestForTicketAsync(ApiCommandContext call, string ticket, bool openOnly = false) =>
        await FindLatestForTicketAsync(call, ticket, openOnly) ?? throw CreateNotFoundError(ticket, openOnly);

    /// <summary>
    /// Returns the open investigation for the specified ticket or, if no ticket is specified, the only one that the user has joined.
    /// Returns null if there is none. Implicit investigations are left to the server.
    /// </summary>
    /// <exception cref="CliFailureException">More than one investigation matches, or the ticket's is in another environment.</exception>
    internal static async Task<Investigation?> FindOpenInvestigationAsync(ApiCommandContext call, string? ticket, string? environment)
    {
        if (ticket is not null)
        {
            var found = await FindLatestForTicketAsync(call, ticket, openOnly: true);
            return found is { } other && !IsInEnvironment(other, environment)
                ? throw new CliFailureException(
                    $"the open investigation for {ticket} is in {GetEnvironment(other)}, not in {environment}. Omit --env, or use another ticket.",
                    ExitCodes.Usage)
                : found;
        }

        return await ListJoinedAsync(call, environment) switch
        {
            [var only] => only,
            [] => null,
            var several => throw new CliFailureException(
                $"you are part of several investigations. Select one with --ticket {FormatTickets(several.ConvertAll(i => i.TicketId))}, or "
                    + $"set {TicketVariableName}. For targets in another environment, pass --env.", ExitCodes.Usage),
        };
    }

    /// <summary>Returns the user's most recent open investigation, including the implicit ones.</summary>
    /// <exception cref="CliFailureException">The user has none.</exception>
    internal static async Task<Investigation> GetLatestOwnAsync(ApiCommandContext call, string? environment) =>
        await SelectJoinedAsync(call, await ListOpenWithImplicitAsync(call), environment) is [var latest, ..]
            ? latest
            : throw CreateNotFoundError(null, openOnly: true);

    internal static Task<InvestigationPage> ListOpenWithImplicitAsync(ApiCommandContext call) => ListOpenAsync(call, includeImplicit: true);

    /// <summary>Returns the only investigation that the user has joined. If there are several, prints a notice and returns null.</summary>
    internal static async Task<Investigation?> FindOnlyJoinedAsync(ApiCommandContext call, string? environment)
    {
        var joined = await ListJoinedAsync(call, environment);
        if (joined.Count > 1) ReportNoTicket(call, joined.Select(i => i.TicketId));
        return joined is [var only] ? only : null;
    }

    /// <summary>Says once that commands use none of the investigations that the user has joined.</summary>
    internal static void ReportNoTicket(ApiCommandContext call, IEnumerable<string> tickets)
    {
        if (!call.Api.HasReportedNoTicket) call.Printer.PrintStatus($"using no ticket; to select one: --ticket {FormatTickets([.. tickets])}");
        call.Api.HasReportedNoTicket = true;
    }

    private static string FormatTickets(List<string> tickets)
    {
        var newest = string.Join(" or ", tickets.Take(MaxListedTickets).Select(ShellQuoting.Quote));
        return tickets.Count <= MaxListedTickets ? newest : $"{newest} (`{CliExecutable.Name} investigation list` shows more)";
    }

    /// <summary>Lists the open investigations with a ticket that the user has joined.</summary>
    internal static async Task<List<Investigation>> ListJoinedAsync(ApiCommandContext call, string? environment)
    {
        var joined = await SelectJoinedAsync(call, await ListOpenAsync(call, includeImplicit: false), environment);
        return joined.FindAll(i => !GeneratedTicket.IsGenerated(i.TicketId));
    }

    internal static CliFailureException CreateNotFoundError(string? ticket, bool openOnly) => ticket is null
        ? new($"you are not part of an open investigation. To open or join one: {CliExecutable.Name} investigate TICKET", ExitCodes.Usage)
        : new($"no {(openOnly ? "open " : "")}investigation found for {ticket}."
            + (GeneratedTicket.IsGenerated(ticket)
                ? ""
                : $" To open one: {CliExecutable.Name} investigate {ShellQuoting.Quote(ticket)} --environment ENV --reason TEXT"));

    internal static async Task<Investigation?> FindLatestForTicketAsync(ApiCommandContext call, string ticket, bool openOnly)
    {
        var page = await call.Client.Investigations.GetAsync(
            new() { Limit = 1, TicketId = ticket, State = openOnly ? "open" : null }, call.CancellationToken);
        return page.Items is [var found, ..] ? found : null;
    }

    private static Task<InvestigationPage> ListOpenAsync(ApiCommandContext call, bool includeImplicit) => call.Client.Investigations.GetAllAsync(
        new() { State = "open", Limit = 200, Implicit = includeImplicit ? true : null }, call.CancellationToken);

    private static async Task<List<Investigation>> SelectJoinedAsync(ApiCommandContext call, InvestigationPage open, string? environment)
    {
        var candidates = open.Items.Where(i => IsInEnvironment(i, environment)).ToList();
        if (candidates.Count == 0) return candidates;
        var subject = (await call.Client.Me.GetAsync(call.CancellationToken)).Subject;
        return candidates.FindAll(i => i.People.Contains(subject, StringComparer.Ordinal) && ApiValue.From(i)["lapsed"].Boolean != true);
    }

    private static bool IsInEnvironment(Investigation investigation, string? environment) =>
        environment is null || GetEnvironment(investigation) == environment;

    private static string GetEnvironment(Investigation investigation) =>
        EnvironmentProfileSelector.GetEnvironment(investigation.EnvironmentProfile);
}
