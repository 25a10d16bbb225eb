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
        List(context),
        Show(context),
        RunbookValidation.Create(context),
        PageCheck.Create(context),
        RunbookDraftCommand.Create(context),
        Apply(context),
        UsedRunbooks.Refresh(context),
        RunbookLifeCommands.Retire(context),
        RunbookLifeCommands.Restore(context),
        RunbookLifeCommands.Remove(context),
        RunbookImport.Create(context),
        ProposalCommands.Create(context),
        ToolList.Create(context),
    };

    private static Command List(CliContext context)
    {
        var retired = new Option<bool>("--retired") { Description = "List archived runbooks instead" };
        var stale = new Option<bool>("--stale")
        {
            Description = "List runbooks that have not succeeded in 90 days, or that refer to missing hosts, credentials or runbooks",
        };
        return new Command("list", "List runbooks") { retired, stale }.Acting(context, "viewer", async call =>
        {
            if (call.Value(stale)) return await new StaleRunbooks(call).List();
            var all = await WholeList.Read(call, $"/api/v1/runbooks?limit=200{(call.Value(retired) ? "&retired=true" : "")}");
            return call.Printer.Page(
                all,
                call.Value(retired) ? "no archived runbooks" : $"no runbooks; add one with: {ThisCommand.Name} runbook apply FILE",
                new Column("RUNBOOK", "runbook_id"),
                new Column("VERSION", "version"),
                new Column("TITLE", "title"),
                new Column("OWNER", "owner"),
                new Column("ENVIRONMENTS", "environments"),
                new Column("STEPS", "step_count"),
                new Column("UPDATED", runbook => runbook.Time("updated_at")),
                new Column("BY", "updated_by"));
        });
    }

    private static Command Show(CliContext context)
    {
        var id = new Argument<string>("RUNBOOK") { Description = "Runbook ID" };
        var version = new Option<int?>("--version") { Description = "Version to show (default: the latest)", HelpName = "N" };
        var command = new Command("show", "Show a runbook's source") { id, version };
        return command.Acting(context, "viewer", async call =>
        {
            var query = call.Value(version) is { } number ? $"?version={number}" : "";
            var runbook = await call.Api.GetAsync($"/api/v1/runbooks/{Uri.EscapeDataString(call.Value(id))}{query}", call.Stop);
            if (call.Printer.Json || runbook.Text("source").Length == 0)
            {
                call.Printer.Document(runbook);
                return ExitCodes.Ok;
            }
            call.Printer.Remark($"{runbook.Text("runbook_id")} version {runbook.Text("version")} {runbook.Text("digest")}");
            UsedRunbooks.PrintUses(call.Printer, runbook);
            call.Printer.WriteLines(runbook.Text("source"));
            return ExitCodes.Ok;
        });
    }

    private static Command Apply(CliContext context)
    {
        var files = Files();
        var command = new Command("apply", "Save runbooks, creating a new version of each one that changed") { files };
        if (!ManagedProgram.IsThis) return command.Acting(context).ByManagedProgram();
        return command.Acting(context, "admin", async call =>
        {
            var documents = RunbookFile.InOrderOfUse([.. call.Value(files).Select(file => RunbookFile.Read(context, file))]);
            // Save nothing if any of the runbooks has unresolved open points.
            if (documents.SelectMany(d => d.OpenPoints()).ToList() is { Count: > 0 } open)
            {
                var left = documents.Any(d => d.IsPage) ? "resolve the open points first" : "resolve the open points from the import first";
                throw new CliFailureException(string.Join('\n', open.Prepend($"{OpenPoint.Code}: {left}; nothing was saved")));
            }

            foreach (var document in documents)
            {
                UsedRunbooks.PrintStored(call, await RunbookFile.PutAsync(call.Api, document, call.Stop));
                await RunbookOutlook.Print(call, document);
            }

            return ExitCodes.Ok;
        });
    }

    internal static Argument<string[]> Files() => new("FILE")
    {
        Description = "YAML, JSON or Markdown files, or directories that contain a SKILL.md",
        Arity = ArgumentArity.OneOrMore,
    };
}
