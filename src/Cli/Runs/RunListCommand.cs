using System.CommandLine;
using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run list</c>, which lists runs, newest first.</summary>
internal static class RunListCommand
{
    private const string StateHelpText =
        "queued, assigning_worker, waiting_for_approval, executing (running), paused, rollback (rolling back), completed, failed or cancelled";

    internal static Command Create(CliContext context)
    {
        var filters = CreateFilters(context);
        var changes = new Option<bool>("--changes") { Description = "Show only runs that made or requested a change, of any age" };
        var limit = new Option<int>("--limit", "-n")
        {
            Description = "Maximum number of runs to list, from 1 to 200",
            DefaultValueFactory = _ => 50,
            HelpName = "N",
        };
        var command = new Command("list", "List runs, newest first") { limit, changes };
        foreach (var (option, _) in filters) command.Add(option);
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var query = new ExecutionsGetOptions { Limit = call.GetValue(limit), Changes = call.GetValue(changes) ? true : null };
            foreach (var (option, apply) in filters)
                if (call.GetValue(option) is { } value) apply(query, value);
            var page = await (call.Printer.IsJson ? call.Client.Executions.GetAsync(query, call.CancellationToken) : GetBriefPageAsync(call, query));
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            await call.LoadNamesAsync();
            var isSearch = query is not { Text: null, Changes: null, Cluster: null, Database: null, Target: null };
            if (isSearch) PrintMatches(call.Printer, page);
            else PrintRuns(call.Printer, page, await FindRunsAwaitingAnswerAsync(call, page));
            if (page.NextCursor is { Length: > 0 } next) call.Printer.PrintStatus($"more: --cursor {next}");
            return ExitCodes.Ok;
        });
    }

    /// <summary>Lists runs without their steps.</summary>
    internal static Task<SessionViewPage> GetBriefPageAsync(ApiCommandContext call, ExecutionsGetOptions query)
    {
        query.Steps = false;
        query.View = BriefResponseReader.View;
        return call.Client.Executions.GetAsync(query, call.CancellationToken);
    }

    private static (Option<string?> Option, Action<ExecutionsGetOptions, string> Apply)[] CreateFilters(CliContext context) =>
    [
        (new("--state") { Description = "Filter by state: " + StateHelpText, HelpName = "STATE" },
            (query, value) => query.State = ToApiState(value)),
        (new("--ticket", "-t") { Description = "Filter by ticket", HelpName = "ID" },
            (query, value) => query.TicketId = value),
        (new("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" },
            (query, value) => query.Environment = value),
        (new("--worker") { Description = "Filter by worker", HelpName = "ID" },
            (query, value) => query.WorkerId = value),
        (new("--requested-by") { Description = "Filter by the user or account that started the run", HelpName = "SUBJECT" },
            (query, value) => query.RequestedBy = value),
        (new("--host") { Description = "Show only runs that acted on this host in the last 30 days", HelpName = "NAME" },
            (query, value) => query.Host = value),
        (new("--cluster") { Description = "Show only runs on this Kubernetes cluster", HelpName = "NAME" },
            (query, value) => query.Cluster = value),
        (new("--database") { Description = "Show only runs on this database", HelpName = "NAME" },
            (query, value) => query.Database = value),
        (new("--cloud") { Description = "Show only runs on this cloud", HelpName = "NAME" },
            (query, value) => query.Target = CloudCommands.ToTarget(value)),
        (new("--target") { Description = "Show only runs on this target, such as cloud/prod-aws", HelpName = "KIND/NAME" },
            (query, value) => query.Target = value),
        (new("--search") { Description = "Search commands, targets, paths, tables, reasons, tickets, runbooks and requesters", HelpName = "TEXT" },
            (query, value) => query.Text = value),
        (new("--since") { Description = $"Show only runs created after this time: {TimeArgumentParser.AcceptedFormats}", HelpName = "TIME" },
            (query, value) => query.Since = ToTimestamp(context, value)),
        (new("--cursor") { Description = "Cursor from the previous page, used to fetch the next page", HelpName = "CURSOR" },
            (query, value) => query.Cursor = value),
    ];

    /// <summary>Fetches each run that paused without a failure, because list items do not show whether a question is open.</summary>
    private static async Task<HashSet<long>> FindRunsAwaitingAnswerAsync(ApiCommandContext call, SessionViewPage page)
    {
        HashSet<long> ids = [];
        foreach (var run in page.Items.Where(r => r.State == "paused" && r.Reason.Length == 0))
        {
            try
            {
                var session = await BriefResponseReader.GetRunAsync(call, run.SessionId);
                if (RunAnswerCommand.FindStepAwaitingAnswer(session) is not null) ids.Add(run.SessionId);
            }
            catch (CliFailureException e) when (e.Code is not null)
            {
                // A service account can list runs that it cannot open. Show such a run as paused.
            }
        }
        return ids;
    }

    /// <summary>On a terminal, a typed change has the title of its request. Scripts get its command.</summary>
    internal static string FormatTitle(CliOutputPrinter printer, SessionView run) =>
        printer.MaxWidth is not null && run.Recap.Headline is { Length: > 0 } headline ? headline : run.Title;

    private static void PrintMatches(CliOutputPrinter printer, SessionViewPage page) => printer.PrintTable(
        page.Items,
        page.NextCursor.Length > 0 ? "no recent runs match" : "no runs match",
        new("ID", run => run.SessionId.ToText()),
        new("STATE", run => FindOutcome(printer, run) ?? StateNameFormatter.FormatRunStateWithReason(run)),
        new("CREATED", run => run.CreatedAt.ToLocalTimeText()),
        new("BY", run => printer.FormatPerson(run.RequestedBy)) { IsOptional = true },
        new("TARGET", RunRecordPrinter.FormatTargets) { IsFreeText = true },
        new("TITLE", run => FormatTitle(printer, run)) { IsFreeText = true });

    private static void PrintRuns(CliOutputPrinter printer, SessionViewPage page, HashSet<long> awaitingAnswer)
    {
        TableColumn<SessionView>[] first =
        [
            new("ID", run => run.SessionId.ToText()), new("TICKET", run => run.TicketId),
            new("RUNBOOK", run => printer.MaxWidth is not null && run is { RunbookId: "command", Title.Length: > 0 }
                ? FormatTitle(printer, run)
                : run.RunbookId)
            {
                IsFreeText = page.Items.Any(run => run.RunbookId == "command"),
            },
        ];
        var state = new TableColumn<SessionView>(
            "STATE",
            run => awaitingAnswer.Contains(run.SessionId)
                ? StateNameFormatter.NeedsAnswer
                : FindOutcome(printer, run) ?? StateNameFormatter.FormatRunState(run));
        var reason = new TableColumn<SessionView>("REASON", run => run.Reason.Length > 0 ? run.Reason : run.Detail.ToCommandSummary());
        var created = new TableColumn<SessionView>("CREATED", run => run.CreatedAt.ToLocalTimeText());
        var target = new TableColumn<SessionView>("TARGET", RunRecordPrinter.FormatTargets) { IsOptional = true, IsFreeText = true };
        // Scripts depend on the columns of redirected output. A terminal shows the most useful ones first.
        TableColumn<SessionView>[] columns = printer.MaxWidth is null
            ? [.. first, new("PROFILE", run => run.EnvironmentProfile), state, reason, new("STEP", run => run.CurrentStep.ToText()),
                new("WORKER", run => run.WorkerId), new("BY", run => printer.FormatPerson(run.RequestedBy)), created]
            : [.. first, new("ENV", run => run.Environment) { IsOptional = true }, state, created,
                new("BY", run => printer.FormatPerson(run.RequestedBy)) { IsOptional = true },
                target,
                new("REASON", run => run.Reason.Length > 0 ? run.Reason.Replace('_', ' ') : run.Detail.ToCommandSummary())
                {
                    IsOptional = true,
                    IsFreeText = true,
                }];
        var hasTargets = page.Items.Any(run => run.Targets.Count > 0);
        printer.PrintTable(page.Items, "no runs", Array.FindAll(columns, column => hasTargets || column != target));
    }

    /// <summary>Redirected output keeps the state, which scripts read.</summary>
    private static string? FindOutcome(CliOutputPrinter printer, SessionView run) =>
        printer.MaxWidth is not null && run.Recap.Label is { Length: > 0 } label ? label.ToLowerInvariant() : null;

    /// <summary>Converts an age or a date to a timestamp.</summary>
    private static string ToTimestamp(CliContext context, string value)
    {
        if (!TimeArgumentParser.TryParse(value, context.Time.GetUtcNow(), out var time))
            throw new CliFailureException($"'{value}' is not a valid time for --since. Use {TimeArgumentParser.AcceptedFormats}.", ExitCodes.Usage);
        return value.EndsWith('Z') ? value : WireTimeFormatter.FormatTimestamp(time);
    }

    private static string ToApiState(string displayName) => displayName switch
    {
        "running" => "executing",
        "rolling back" => "rollback",
        _ => displayName.Replace(' ', '_'),
    };
}
