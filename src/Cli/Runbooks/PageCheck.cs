using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook check</c>, which lists a Markdown runbook's commands, required values and manual steps offline.
/// </summary>
internal static class PageCheck
{
    private static readonly Dictionary<PageFindingKind, string> Words = new()
    {
        [PageFindingKind.Reads] = "read-only",
        [PageFindingKind.Changes] = "may make changes",
        [PageFindingKind.Question] = "?",
        [PageFindingKind.Instruction] = "manual",
        [PageFindingKind.Text] = "text",
    };

    internal static Command Create(CliContext context)
    {
        var files = new Argument<string[]>("FILE")
        {
            Description = "Markdown files, or directories that contain a SKILL.md",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command("check", "List the commands, required values and manual steps in a Markdown runbook, offline")
        {
            files,
        };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(parsed =>
        {
            var printer = new Printer(context, json: false);
            var good = true;
            foreach (var path in parsed.GetValue(files)!) good &= Check(printer, RunbookFile.Read(context, path));
            return good ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static bool Check(Printer printer, RunbookFile file)
    {
        if (!file.IsPage)
            throw new CliFailureException(
                $"{file.Path} is not a Markdown file. For YAML and JSON, use `{ThisCommand.Name} runbook validate`.", ExitCodes.Usage);
        var text = Encoding.UTF8.GetString(file.Bytes);
        var findings = PageFindings.Of(text);
        printer.Table(
            findings.Select(f => new JsonObject
            {
                ["line"] = f.Line,
                ["found"] = Words[f.Kind],
                ["what"] = AdHocRunbook.NameOf(f.Text),
                ["note"] = string.Join("; ", new[] { f.Needs.IsEmpty ? null : "needs " + string.Join(", ", f.Needs), f.Why }.OfType<string>()),
            }.Element()),
            $"{file.Path}: no commands or numbered lists found",
            new Column("LINE", "line"), new Column("TYPE", "found"), new Column("CONTENT", "what"), new Column("NOTES", "note"));
        foreach (var warning in file.Warnings()) printer.Line($"{file.Path}: warning: {warning}");
        if (!PageFindings.IsRunbook(text))
        {
            printer.Line($"{file.Path} is not a runbook. Use it with `{ThisCommand.Name} investigate TICKET --with {file.Path}`, or add `runbook:` "
                + "with an `id` to its front matter.");
            return true;
        }

        var loaded = file.Load(new NearbyRunbooks(null, [file], _ => []));
        var problems = loaded.Problems;
        foreach (var problem in problems)
            printer.Line($"{file.Path}:{problem.Line}:{problem.Column}: {problem.Message}");
        var id = file.OwnId() ?? "it";
        var isOpen = problems.Count > 0 && problems.All(p => p.Code == OpenPoint.Code);
        printer.Line($"{file.Path}: {(problems.Count == 0 ? $"valid, {id}" : isOpen ? $"resolve the open points ({problems.Count}) before saving {id}" : "not a valid runbook")}");
        // Warn about commands without a host. They run on the worker, but the author most likely meant a specific machine.
        var nowhere = loaded.Runbook?.Steps
            .Count(s => s is { Ask: null, Hosts.IsDefaultOrEmpty: true } && s.Connector == StepConnectorTable.Default) ?? 0;
        if (nowhere > 0)
            printer.Line($"{file.Path}: {nowhere} {(nowhere == 1 ? "command specifies" : "commands specify")} no host and will run in a sandbox on "
                + "the worker, without access to any host's files or services. To run on a host, add `hosts:` under `runbook:`, or `# hosts:` at the "
                + "top of a code block.");
        return problems.Count == 0 || isOpen;
    }
}
