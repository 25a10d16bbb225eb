using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Starts commands in the investigation of a ticket, in the one that the user has joined, or else in an implicit one.</summary>
internal sealed class CommandSubmitter(string? ticket, string? environment)
{
    /// <summary>The paused run that records the commands, instead of an investigation.</summary>
    internal long? PausedRunId { get; init; }

    internal async Task<SessionView> StartAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        var investigation = PausedRunId is null ? await FindInvestigationAsync(call, request) : null;
        var session = await PostAsync(call, investigation, request);
        if (PausedRunId is null && investigation is null && ticket is not null && await HasOpenedInvestigationAsync(call, session))
            call.Printer.PrintStatus($"opened an investigation for {ticket}, which also records your commands without --ticket. "
                + $"To close it: {CliExecutable.Name} investigate {ShellQuoting.Quote(ticket)} --close TEXT");
        return session;
    }

    // The ticket can have an investigation that was hidden, because it belongs to another team.
    private static async Task<bool> HasOpenedInvestigationAsync(ApiCommandContext call, SessionView session)
    {
        var open = await InvestigationResolver.FindLatestForTicketAsync(call, session.TicketId, openOnly: true);
        return open is null || open.OpenedBy == session.RequestedBy;
    }

    // A selector can match other hosts in each investigation's environment, but a name cannot.
    private static bool HasNamedTarget(CommandOfHandRequest request) => request.Hosts is { } hosts
        ? !hosts.Any(host => host.AsSpan().ContainsAny('=', '*'))
        : (request.Cluster ?? request.Database) is not null;

    private Task<Investigation?> FindInvestigationAsync(ApiCommandContext call, CommandOfHandRequest request) =>
        ticket is null && HasNamedTarget(request)
            ? InvestigationResolver.FindOnlyJoinedAsync(call, environment)
            : InvestigationResolver.FindOpenInvestigationAsync(call, ticket, environment);

    private async Task<SessionView> PostAsync(ApiCommandContext call, Investigation? investigation, CommandOfHandRequest request)
    {
        try
        {
            if (PausedRunId is { } run) return await call.Client.Executions[run].Commands.PostAsync(request, call.CancellationToken);
            if (investigation is not null)
                return await call.Client.Investigations[investigation.InvestigationId.ToText()].Commands.PostAsync(request, call.CancellationToken);
            var opening = new CommandRequest { TicketId = ticket, Environment = environment };
            request.CopyTo(opening);
            return await call.Client.Commands.PostAsync(opening, call.CancellationToken);
        }
        catch (CliFailureException error) when (request.Diff == true && error.Details.Errors.ContainsKey("diff"))
        {
            // A server of an earlier release does not know the field.
            request.Diff = null;
            return await PostAsync(call, investigation, request);
        }
        catch (CliFailureException error) when (PausedRunId is null && investigation is null && error.Code == ApiError.NotFound)
        {
            // A server of an earlier release does not open investigations.
            throw InvestigationResolver.CreateNotFoundError(ticket, openOnly: true);
        }
        catch (CliFailureException error) when (error.Code == ApiError.TicketRequired)
        {
            throw new CliFailureException(error.Message, ExitCodes.Usage) { Code = error.Code };
        }
        catch (CliFailureException error) when (investigation is not null
            && (ticket ?? environment) is null && error.Details.ReadCause().Kind == CauseKinds.WrongEnvironment)
        {
            throw new CliFailureException($"{error.Message} The command uses the investigation that you have joined.")
            {
                Code = error.Code,
                Details = error.Details,
            };
        }
    }
}
