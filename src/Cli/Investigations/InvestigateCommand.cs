using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Investigations;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra investigate</c>, which opens, joins, shows and closes the investigation for a ticket.</summary>
internal static class InvestigateCommand
{
    private static readonly Dictionary<string, string> Profiles = new(StringComparer.Ordinal)
    {
        ["dev"] = "dev-flex",
        ["staging"] = "staging-standard",
        // Not `prod-critical`: that profile forbids shell pipes, which most diagnostic commands need.
        ["prod"] = "prod-standard",
    };

    internal static Command Create(CliContext context)
    {
        var ticket = new Argument<string?>("TICKET")
        {
            Description = "Ticket ID (omit to list open investigations)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var environment = new Option<string?>("--environment", "-e")
        {
            Description = "Environment to run commands in",
            HelpName = "dev|staging|prod",
        };
        environment.AcceptOnlyFromAmong([.. Profiles.Keys]);
        var profile = new Option<string?>("--profile", "-p")
        {
            Description = "Environment profile to use instead of --environment",
            HelpName = "PROFILE",
        };
        profile.AcceptOnlyFromAmong("prod-critical", "prod-standard", "staging-standard", "dev-flex");
        var reason = new Option<string?>("--reason", "-r") { Description = "Description of the problem", HelpName = "TEXT" };
        var page = new Option<string?>("--with")
        {
            Description = "Markdown runbook to attach for reference; its commands do not run automatically",
            HelpName = "FILE",
        };
        var close = new Option<string?>("--close") { Description = "Close the investigation with this summary", HelpName = "TEXT" };
        var evidence = new Option<string?>("--evidence")
        {
            Description = "Save the evidence for all commands in the investigation to a file",
            HelpName = "FILE",
        };
        var command = new Command("investigate", "Open, join, view or close an investigation")
        {
            ticket, environment, profile, reason, page, close, evidence,
        };
        command.Validators.Add(result =>
        {
            Option[] own = [environment, profile, reason, page, close, evidence];
            if (result.GetValue(ticket) is null && own.Any(o => result.GetResult(o) is not null))
                result.AddError("Specify a TICKET.");
        });
        return command.Acting(context, "operator", async call =>
        {
            if (call.Value(ticket) is not { Length: > 0 } named) return await List(call);
            if (call.Value(evidence) is { } to) return await InvestigationEvidence.Save(call, named, to);
            if (call.Value(close) is { } outcome) return await Close(call, named, outcome);
            var wanted = call.Value(profile) ?? (call.Value(environment) is { } where ? Profiles[where] : null);
            return await Open(call, named, wanted, call.Value(reason), call.Value(page));
        });
    }

    private static async Task<int> List(ApiCall call) => call.Printer.Page(
        await WholeList.Read(call, InvestigationApi.Root + "?state=open&limit=200"),
        "no open investigations",
        new Column("TICKET", "ticket_id"),
        new Column("PROFILE", "environment_profile"),
        new Column("SINCE", i => i.Time("opened_at")),
        new Column("PEOPLE", "people"),
        new Column("REASON", "reason"));

    private static async Task<int> Open(ApiCall call, string ticket, string? profile, string? reason, string? file)
    {
        var page = file is null ? null : Encoding.UTF8.GetString(TextFile.Utf8(file, await TextFile.Read(
            call.Context, file, Investigation.MaxPage, $"{Investigation.MaxPage / 1024} KiB", call.Stop)));
        JsonElement investigation;
        try
        {
            investigation = await call.Api.PostAsync(InvestigationApi.Root, json =>
            {
                json.WriteString("ticket_id", ticket);
                if (profile is not null) json.WriteString("environment_profile", profile);
                if (reason is not null) json.WriteString("reason", reason);
                if (page is null) return;
                json.WriteString("page_name", Path.GetFileName(file));
                json.WriteString("page", page);
            }, null, call.Stop);
        }
        catch (CliFailureException e) when (profile is null && e.Message.Contains("no investigation of this ticket is open", StringComparison.Ordinal))
        {
            // No investigation is open, so show the most recent closed one.
            investigation = await Past(call, ticket) ?? throw new CliFailureException(
                $"{ticket} has no investigation yet. To open one, add --environment dev, staging or prod", ExitCodes.Usage);
        }

        if (call.Printer.WroteJson(investigation)) return ExitCodes.Ok;
        await Timeline.Print(call, investigation);
        if (investigation.Text("closed_at").Length == 0)
            call.Printer.Remark($"to run a command: {call.Context.CommandName} do --hosts HOSTS -- COMMAND");
        return ExitCodes.Ok;
    }

    private static async Task<JsonElement?> Past(ApiCall call, string ticket)
    {
        var page = await call.Api.GetAsync($"{InvestigationApi.Root}?limit=1&ticket_id={Uri.EscapeDataString(ticket)}", call.Stop);
        return page.Items("items").Select(i => (JsonElement?)i).FirstOrDefault();
    }

    private static async Task<int> Close(ApiCall call, string ticket, string outcome)
    {
        var open = await InvestigationApi.Newest(call, ticket, isOpen: true);
        var closed = await call.Api.PostAsync(InvestigationApi.Path(open, "/close"), json => json.WriteString("outcome", outcome), null, call.Stop);
        return call.Printer.Answer(closed,
            $"{ticket} closed. To create a runbook from it: {call.Context.CommandName} runbook draft {ticket} --out FILE.md");
    }
}
