using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra investigate</c>, which opens, joins, shows and closes the investigation for a ticket.</summary>
internal static class InvestigateCommand
{
    private const int MaxPageLength = Actors.Investigations.Investigation.MaxPageLength;

    internal static Command Create(CliContext context)
    {
        var ticket = new Argument<string?>("TICKET")
        {
            Description = "Ticket ID (omit to list open investigations)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var environment = CreateEnvironmentOption();
        var profile = CreateProfileOption();
        var reason = new Option<string?>("--reason", "-r") { Description = "Description of the problem", HelpName = "TEXT" };
        var page = CreatePageOption();
        var cluster = CreateClusterOption();
        var close = new Option<string?>("--close") { Description = "Close the investigation with this summary", HelpName = "TEXT" };
        var evidence = new Option<string?>("--evidence") { Description = "Save the evidence for all runs of the ticket to a file", HelpName = "FILE" };
        var timeline = new Option<bool>("--timeline") { Description = "Print the timeline as Markdown, for a postmortem" };
        var command = new Command(
            "investigate",
            "Open, join, view or close an investigation\n"
                + "An investigation is a record of the ad hoc commands that you run to troubleshoot a ticket. To run a command in an investigation, "
                + "use `cavra do`.")
        {
            ticket, environment, profile, cluster, reason, page, close, evidence, timeline,
        };
        var guided = new GuidedOptions();
        guided.AddTo(command);
        AddValidator(command, ticket, guided.Guided, [environment, profile, cluster, reason, page], [close, evidence]);
        AddTimelineValidator(command, ticket, timeline, [environment, profile, cluster, reason, page, close, evidence, guided.Guided]);
        return command.WithApiHandler(context, "operator", async call =>
        {
            if (call.GetValue(ticket) is not { Length: > 0 } ticketId)
                return await ListOpenInvestigationsAsync(call);
            if (call.GetValue(evidence) is { } evidenceFile)
                return await InvestigationEvidenceDownloader.SaveEvidenceAsync(call, ticketId, evidenceFile);
            if (call.GetValue(timeline))
                return await InvestigationTimelinePrinter.PrintMarkdownAsync(call, ticketId);
            var outcome = call.GetValue(close);
            if (outcome is not null) return await CloseInvestigationAsync(call, ticketId, outcome);
            var profileName = call.GetValue(profile)
                ?? (call.GetValue(environment) is { } environmentName ? EnvironmentProfileSelector.GetStandardProfile(environmentName) : null);
            var investigation = await OpenOrJoinInvestigationAsync(
                call, ticketId, profileName, call.GetValue(cluster), call.GetValue(reason), call.GetValue(page));
            return call.GetValue(guided.Guided)
                ? await new GuidedWalkthrough(call, investigation).RunAsync(guided, usesCluster: call.GetValue(cluster) is not null)
                : await PrintInvestigationAsync(call, investigation);
        });
    }

    private static void AddValidator(Command command, Argument<string?> ticket, Option<bool> guided, Option[] openOptions, Option[] otherActions) =>
        command.Validators.Add(result =>
        {
            if (result.GetValue(ticket) is null
                && (result.GetValue(guided) || openOptions.Concat(otherActions).Any(o => result.GetResult(o) is not null)))
                result.AddError("Specify a TICKET.");
            if (result.GetValue(guided) && Array.Find(otherActions, o => result.GetResult(o) is not null) is { } other)
                result.AddError($"--guided cannot be combined with {other.Name}.");
        });

    private static void AddTimelineValidator(Command command, Argument<string?> ticket, Option<bool> timeline, Option[] others) =>
        command.Validators.Add(result =>
        {
            if (!result.GetValue(timeline))
                return;
            if (result.GetValue(ticket) is null)
                result.AddError("Specify a TICKET.");
            if (Array.Find(others, option => result.GetResult(option) is { Implicit: false }) is { } other)
                result.AddError($"--timeline cannot be combined with {other.Name}.");
        });

    private static Option<string?> CreateClusterOption() => new("--cluster")
    {
        Description = "Kubernetes cluster for the investigation's kubectl, oc and helm commands. The cluster also determines the default environment (dev, staging or prod).",
        HelpName = "NAME",
    };

    private static Option<string?> CreatePageOption() => new("--with")
    {
        Description = "Markdown document to attach to the investigation. Its commands never run automatically; to walk through them, add --guided.",
        HelpName = "FILE",
    };

    private static Option<string?> CreateEnvironmentOption()
    {
        var environment = new Option<string?>("--environment", "-e")
        {
            Description = "Environment to run commands in",
            HelpName = "dev|staging|prod",
        };
        environment.AcceptOnlyFromAmong("dev", "staging", "prod");
        return environment;
    }

    private static Option<string?> CreateProfileOption()
    {
        var profile = new Option<string?>("--profile", "-p")
        {
            Description = "Profile that determines the environment and policy strictness: dev-flex, staging-standard, prod-standard or "
                + "prod-critical. Use this option instead of --environment.",
            HelpName = "PROFILE",
        };
        profile.AcceptOnlyFromAmong("prod-critical", "prod-standard", "staging-standard", "dev-flex");
        return profile;
    }

    private static async Task<int> ListOpenInvestigationsAsync(ApiCommandContext call) => call.Printer.PrintPage(
        await InvestigationResolver.ListOpenWithImplicitAsync(call),
        "no open investigations",
        new("TICKET", i => i.TicketId),
        new("ENVIRONMENT", i => EnvironmentProfileSelector.FormatEnvironment(i.EnvironmentProfile)),
        new("SINCE", i => i.OpenedAt.ToLocalTimeText()),
        new("PEOPLE", i => i.People.ToText()),
        new("REASON", i => i.Reason));

    private static async Task<Investigation> OpenOrJoinInvestigationAsync(
        ApiCommandContext call, string ticket, string? profile, string? cluster, string? reason, string? file)
    {
        // An implicit investigation can be viewed, but not joined.
        if (GeneratedTicket.IsGenerated(ticket) && (profile ?? cluster ?? reason ?? file) is null)
            return await InvestigationResolver.GetLatestForTicketAsync(call, ticket);
        var page = file is null ? null : await UserTextFileReader.ReadTextAsync(
            call.Context, file, MaxPageLength, $"{MaxPageLength / 1024} KiB", call.CancellationToken);
        try
        {
            var request = new InvestigationRequest
            {
                TicketId = ticket,
                EnvironmentProfile = profile,
                Cluster = cluster,
                Reason = reason,
                PageName = Path.GetFileName(file),
                Page = page,
            };
            return await call.Client.Investigations.PostAsync(request, call.CancellationToken);
        }
        catch (CliFailureException e)
            when (profile is null && e.Details.ReadCause().Kind == CauseKinds.NoOpenInvestigation)
        {
            // No investigation is open, so show the most recent closed one.
            if (await InvestigationResolver.FindLatestForTicketAsync(call, ticket, openOnly: false) is { } closed) return closed;
            var refused = new RefusedCommand(call, null);
            string[] environments = ["dev", "staging", "prod"];
            var steps = Array.ConvertAll(environments, name => refused.Retry($"To open one in {name}", ["--env", name]));
            throw new CliFailureException($"{ticket} has no investigation yet.{RefusalFormatter.FormatSteps(steps)}", ExitCodes.Usage);
        }
    }

    private static async Task<int> PrintInvestigationAsync(ApiCommandContext call, Investigation investigation)
    {
        if (call.Printer.TryPrintJson(investigation)) return ExitCodes.Ok;
        await InvestigationTimelinePrinter.PrintTimelineAsync(call, investigation);
        if (investigation.ClosedAt is not null) return ExitCodes.Ok;
        call.Printer.PrintStatus($"to run a command: {call.Context.CommandName} do --hosts HOSTS -- COMMAND");
        if (investigation.PageName is { Length: > 0 } name)
            call.Printer.PrintStatus($"to walk through {name}: {call.Context.CommandName} investigate {ShellQuoting.Quote(investigation.TicketId)} --guided");
        return ExitCodes.Ok;
    }

    private static async Task<int> CloseInvestigationAsync(ApiCommandContext call, string ticket, string outcome)
    {
        var open = await InvestigationResolver.GetLatestForTicketAsync(call, ticket, openOnly: true);
        var closed = await call.Client.Investigations[open.InvestigationId.ToText()].Close.PostAsync(
            new InvestigationOutcome { Outcome = outcome }, call.CancellationToken);
        return call.Printer.PrintResponse(closed,
            $"{ticket} closed. To create a runbook from it: {call.Context.CommandName} runbook draft {ShellQuoting.Quote(ticket)} --out FILE.md");
    }
}
