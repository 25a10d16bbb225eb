using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Starts commands in the investigation of a ticket, in the one that the user has joined, or else in an implicit one.</summary>
internal sealed class CommandSubmitter(string? ticket, string? environment)
{
    private const string Preferences = $"{CommandStreamNames.Preference}, {CommandStreamNames.AttendedPreference}";

    private static readonly string[] SelectionFields = [CommandStreamNames.UseJoinedField, "ticket_id", "environment"];

    /// <summary>The paused run that records the commands, instead of an investigation.</summary>
    internal long? PausedRunId { get; init; }

    /// <summary>Whether the commands come from <c>cavra shell</c>, whose first line names the ticket.</summary>
    internal bool IsForPrompt { get; init; }

    /// <summary>Whether the caller watches the next run, and asks the <see cref="HealthQuestion"/> at a terminal.</summary>
    internal bool AsksWhenUnhealthy { get; set; }

    /// <summary>Starts a run. Watching it with the same API client usually needs no further request.</summary>
    internal async Task<SessionView> StartAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        call.CancellationToken.ThrowIfCancellationRequested();
        var run = await CommandInterrupter.FinishRequestAsync(call, patient => OwnCommandGuard.StartAsync(
            patient, request, ticket, key => SubmitAsync(patient, request, key)));
        if (!IsForPrompt || !call.IsInteractive || ticket is null) TicketNotice.Print(call, run);
        return run;
    }

    /// <summary>Plans the request in the investigation that <see cref="StartAsync"/> would use.</summary>
    internal async Task<PreviewSheet> PreviewAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        var preview = new CommandPreview { TicketId = ticket, Environment = environment, UseJoined = ticket is null ? true : null };
        request.CopyTo(preview);
        try
        {
            return await call.Client.Commands.Preview.PostAsync(preview, call.CancellationToken);
        }
        catch (CliFailureException error) when (ticket is null && IsSelectionRejected(error))
        {
            preview.UseJoined = null;
            preview.TicketId = await InvestigationResolver.ListJoinedAsync(call, environment) is [var only] ? only.TicketId : null;
            return await call.Client.Commands.Preview.PostAsync(preview, call.CancellationToken);
        }
    }

    /// <summary>Returns whether the server cannot tell which investigation is meant.</summary>
    private static bool IsSelectionRejected(CliFailureException error) =>
        error.Code == ApiError.ValidationFailed && SelectionFields.Any(error.Details.Errors.ContainsKey);

    private async Task<SessionView> SubmitAsync(ApiCommandContext call, CommandOfHandRequest request, string key)
    {
        try
        {
            if (PausedRunId is { } run) return await SendAsync(call, call.Client.Executions[run].Commands, request, key);
            return await TryStartInOneRequestAsync(call, request, key) ?? await FindInvestigationAndStartAsync(call, request, key);
        }
        catch (CliFailureException error) when (error.Code == ApiError.TicketRequired)
        {
            throw new CliFailureException(error.Message, ExitCodes.Usage) { Code = error.Code };
        }
        catch (CliFailureException error) when (PausedRunId is null && request.RunbookId is not null
            && (ticket ?? environment) is null && error.Details.ReadCause().Kind == CauseKinds.WrongEnvironment)
        {
            if (await InvestigationResolver.ListJoinedAsync(call, null) is not [_]) throw;
            throw new CliFailureException($"{error.Message} The command uses the investigation that you have joined.")
            {
                Code = error.Code,
                Details = error.Details,
            };
        }
    }

    private Task<SessionView> SendAsync(ApiCommandContext call, ApiResource commands, ApiRequest request, string key) =>
        call.Api.SendAsync<SessionView>(
            new(HttpMethod.Post, commands.Path) { Body = request.ToContent(), IdempotencyKey = key, Prefer = GetPreferences(call) },
            call.CancellationToken);

    private void ReportOpened(ApiCommandContext call, string opened)
    {
        if (IsForPrompt && call.IsInteractive)
            return;
        call.Printer.PrintStatus($"opened an investigation for {opened}, which this terminal uses without --ticket until it is idle for an hour. "
            + $"To close it: {CliExecutable.Name} investigate {ShellQuoting.Quote(opened)} --close TEXT");
    }

    // A selector can match other hosts in each investigation's environment, but a name cannot.
    private static bool HasNamedTarget(CommandOfHandRequest request) => request.Hosts is { } hosts
        ? !hosts.Any(host => host.AsSpan().ContainsAny('=', '*'))
        : (request.Cluster ?? request.Database ?? request.Target) is not null;

    private CommandRequest AddInvestigation(CommandOfHandRequest request)
    {
        var standalone = new CommandRequest { TicketId = ticket, Environment = environment };
        request.CopyTo(standalone);
        return standalone;
    }

    /// <summary>Returns null if the server cannot tell which investigation is meant.</summary>
    private async Task<SessionView?> TryStartInOneRequestAsync(ApiCommandContext call, CommandOfHandRequest request, string key)
    {
        var standalone = AddInvestigation(request);
        standalone.UseJoined = true;
        try
        {
            var session = await SendAsync(call, call.Client.Commands, standalone, key);
            if (call.Api.StartedRuns.FindHeader(session.SessionId, CommandStreamNames.OpenedHeader) is not null) ReportOpened(call, session.TicketId);
            if (call.Api.StartedRuns.FindHeader(session.SessionId, CommandStreamNames.JoinedTicketsHeader) is { } tickets)
                InvestigationResolver.ReportNoTicket(call, tickets.Split(',').Select(Uri.UnescapeDataString));
            return session;
        }
        catch (CliFailureException error) when (IsSelectionRejected(error))
        {
            return null;
        }
    }

    private async Task<SessionView> FindInvestigationAndStartAsync(ApiCommandContext call, CommandOfHandRequest request, string key)
    {
        var investigation = ticket is null && HasNamedTarget(request)
            ? await InvestigationResolver.FindOnlyJoinedAsync(call, environment)
            : await InvestigationResolver.FindOpenInvestigationAsync(call, ticket, environment);
        if (investigation is not null)
            return await SendAsync(call, call.Client.Investigations[investigation.InvestigationId.ToText()].Commands, request, key);
        return await SendAsync(call, call.Client.Commands, AddInvestigation(request), key);
    }

    /// <summary>A script may rely on the numbers of preview steps, but a person wants one step for each command.</summary>
    private string GetPreferences(ApiCommandContext call)
    {
        if (!call.IsInteractive)
            return Preferences;
        var preferences = $"{Preferences}, {CommandStreamNames.InlinePreviewsPreference}";
        return AsksWhenUnhealthy ? $"{preferences}, {CommandStreamNames.HealthPreference}" : preferences;
    }
}
