using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook</c>, which validates, imports and manages runbooks.</summary>
internal static class RunbookCommands
{
    internal static Command Create(CliContext context) => new("runbook", "Validate, import and manage runbooks")
    {
        CreateListCommand(context),
        CreateShowCommand(context),
        RunbookValidateCommand.Create(context),
        RunbookCheckCommand.Create(context),
        RunbookDraftCommand.Create(context),
        CreateApplyCommand(context),
        RunbookLockCommand.Create(context),
        RunbookRefreshCommand.Create(context),
        RunbookLifecycleCommands.CreateRetireCommand(context),
        RunbookLifecycleCommands.CreateRestoreCommand(context),
        RunbookLifecycleCommands.CreateRemoveCommand(context),
        RunbookImportCommand.Create(context),
        RunbookProposeCommand.Create(context),
        RunbookProposalCommands.Create(context),
        RunbookToolsCommand.Create(context),
    };

    private static Command CreateListCommand(CliContext context)
    {
        var retired = new Option<bool>("--retired") { Description = "List archived runbooks instead" };
        var stale = new Option<bool>("--stale")
        {
            Description = "List runbooks that have not succeeded in 90 days, or that refer to missing hosts, credentials or runbooks",
        };
        var filter = new RunbookListFilter();
        var command = new Command("list", "List runbooks") { filter.Search, filter.Tags, retired, stale };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            if (call.GetValue(stale) && filter.IsActive(call))
                throw new CliFailureException("--stale cannot be combined with --search or --tag.", ExitCodes.Usage);
            if (call.GetValue(stale)) return await new StaleRunbookFinder(call).PrintStaleRunbooksAsync();
            var runbooks = await filter.ReadMatchesAsync(call, call.GetValue(retired));
            return call.Printer.PrintPage(
                runbooks,
                filter.IsActive(call) ? "no matching runbooks"
                : call.GetValue(retired) ? "no archived runbooks" : $"no runbooks; add one with: {CliExecutable.Name} runbook apply FILE",
                new("RUNBOOK", runbook => runbook.RunbookId),
                new("VERSION", runbook => runbook.Version.ToText()) { IsOptional = true },
                new("TITLE", runbook => runbook.Title) { IsFreeText = true },
                new("OWNER", runbook => runbook.Owner) { IsOptional = true },
                new("ENVIRONMENTS", runbook => runbook.Environments.ToText()),
                new("STEPS", runbook => runbook.StepCount.ToText()) { IsOptional = true },
                new("UPDATED", runbook => runbook.UpdatedAt.ToLocalTimeText()) { IsOptional = true },
                new("BY", runbook => runbook.UpdatedBy) { IsOptional = true });
        });
    }

    private static Command CreateShowCommand(CliContext context)
    {
        var id = new Argument<string>("RUNBOOK") { Description = "Runbook ID" };
        var version = new Option<int?>("--version") { Description = "Version to show (default: the latest)", HelpName = "N" };
        var command = new Command("show", "Show a runbook's source") { id, version };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var runbook = await call.Client.Runbooks[call.GetValue(id)].GetAsync(new() { Version = call.GetValue(version) }, call.CancellationToken);
            if (call.Printer.IsJson || runbook.Source.Length == 0)
            {
                call.Printer.PrintJson(runbook);
                return ExitCodes.Ok;
            }
            call.Printer.PrintStatus($"{runbook.RunbookId} version {runbook.Version} {runbook.Digest}");
            RunbookRefreshCommand.PrintDependencies(call.Printer, runbook);
            foreach (var warning in runbook.ScriptWarnings) call.Printer.PrintStatus("warning: " + warning);
            call.Printer.WriteLines(runbook.Source);
            return ExitCodes.Ok;
        });
    }

    private static Command CreateApplyCommand(CliContext context)
    {
        var files = CreateFilesArgument();
        var replace = new Option<bool>("--replace")
        {
            Description = "Let a file without runbook_id replace a runbook of the same name that was saved from elsewhere",
        };
        var command = new Command("apply", "Upload runbooks to the server, creating a new version of each runbook that has changed")
        {
            files, replace,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.WithApiOptions(context).DelegateToManagedCli();
        return command.WithApiHandler(context, "admin", async call =>
        {
            var documents = RunbookFile.SortByDependencies([.. call.GetValue(files).Select(file => RunbookFile.Read(context, file))]);
            RunbookFile.RejectCollidingNames(documents);
            // Save nothing if any of the runbooks has unresolved open points.
            if (documents.SelectMany(d => d.GetOpenPoints()).ToList() is { Count: > 0 } openPoints)
            {
                var hint = documents.Any(d => d.IsMarkdown) ? "fix the unresolved items listed below" : "fix the unresolved import items listed below";
                throw new CliFailureException(string.Join('\n', openPoints.Prepend($"{ImportOpenPoints.ErrorCode}: {hint}; nothing was saved")));
            }

            foreach (var document in documents)
            {
                var saved = await RunbookFile.UploadAsync(
                    call.Client, document, new(context, call.Printer), call.GetValue(replace), call.CancellationToken);
                RunbookRefreshCommand.PrintSaveResult(call, saved);
                await RunbookPolicySummaryPrinter.PrintPolicySummaryAsync(call, document);
            }

            return ExitCodes.Ok;
        });
    }

    internal static Argument<string[]> CreateFilesArgument() => new("FILE")
    {
        Description = "Runbook files (YAML, JSON or Markdown), or directories that contain a runbook in a file named SKILL.md",
        Arity = ArgumentArity.OneOrMore,
    };
}
