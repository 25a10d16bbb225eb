using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook check</c>, which lists a Markdown runbook's commands, required values and manual steps offline.
/// </summary>
internal static class RunbookCheckCommand
{
    private static readonly Dictionary<PageFindingKind, string> FindingLabels = new()
    {
        [PageFindingKind.Reads] = "read-only",
        [PageFindingKind.Changes] = "may make changes",
        [PageFindingKind.Question] = "?",
        [PageFindingKind.Instruction] = "manual",
        [PageFindingKind.Text] = "ignored",
    };

    internal static Command Create(CliContext context)
    {
        var files = new Argument<string[]>("FILE")
        {
            Description = "Markdown runbook files, or directories that contain a runbook in a file named SKILL.md",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "check",
            "List a Markdown runbook's commands, its manual steps and the values that you must provide\nThis command does not connect to a server.")
        {
            files,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed =>
        {
            var printer = new CliOutputPrinter(context, isJson: false);
            var allValid = true;
            foreach (var path in parsed.GetValue(files)!) allValid &= CheckAndPrintFindings(printer, RunbookFile.Read(context, path));
            return allValid ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static string FormatNotes(PageFinding finding) =>
        string.Join("; ", new[] { finding.Needs.IsEmpty ? null : "needs " + string.Join(", ", finding.Needs), finding.Why }.OfType<string>());

    private static bool CheckAndPrintFindings(CliOutputPrinter printer, RunbookFile file)
    {
        if (!file.IsMarkdown)
            throw new CliFailureException(
                $"{file.Path} is not a Markdown file. For YAML and JSON, use `{CliExecutable.Name} runbook validate`.", ExitCodes.Usage);
        var text = Encoding.UTF8.GetString(file.Bytes);
        var findings = MarkdownCommandScanner.Scan(text);
        printer.PrintTable(
            findings,
            $"{file.Path}: no commands or numbered lists found",
            new("LINE", f => f.Line.ToString(CultureInfo.InvariantCulture)),
            new("TYPE", f => FindingLabels[f.Kind]),
            new("CONTENT", f => AdHocRunbookBuilder.FormatStepName(f.Text)) { IsFreeText = true },
            new("NOTES", FormatNotes) { IsWrapped = true });
        foreach (var warning in file.GetWarnings()) printer.PrintLine($"{file.Path}: warning: {warning}");
        if (!MarkdownCommandScanner.IsRunbook(text))
        {
            // In a runbook, a secret is an error.
            foreach (var secret in HardcodedSecretFinding.FindSecrets(text)) printer.PrintLine($"{file.Path}: warning: {secret}");
            printer.PrintLine(
                $"{file.Path} is not a runbook. Use it with `{CliExecutable.Name} investigate TICKET --with {ShellQuoting.Quote(file.Path)}`, or add `runbook:` "
                + "to its front matter.");
            return true;
        }

        var loaded = file.LoadRunbook(new LocalRunbookResolver(null, [file], _ => []));
        var problems = loaded.Problems;
        foreach (var problem in problems)
            printer.PrintLine($"{file.Path}:{problem.Line}:{problem.Column}: {problem.Message}");
        var id = file.GetId() ?? "it";
        var onlyOpenPoints = problems.Count > 0 && problems.All(p => p.Code == ImportOpenPoints.ErrorCode);
        printer.PrintLine($"{file.Path}: {(problems.Count == 0 ? $"valid, {id}" : onlyOpenPoints ? $"fix the unresolved items ({problems.Count}) before saving {id}" : "not a valid runbook")}");
        // Warn about commands without a host. They run on the worker, but the author most likely meant a specific machine.
        var stepsWithoutHost = loaded.Runbook?.Steps
            .Count(s => s is { Ask: null, Hosts.IsDefaultOrEmpty: true } && s.Connector == StepConnectorRegistry.Default) ?? 0;
        if (stepsWithoutHost > 0)
            printer.PrintLine($"{file.Path}: {stepsWithoutHost} {(stepsWithoutHost == 1 ? "command specifies" : "commands specify")} no host and will run in a sandbox on "
                + "the worker, without access to any host's files or services. To run on a host, add `hosts:` under `runbook:`, or `# hosts:` at the "
                + "top of a code block.");
        return problems.Count == 0 || onlyOpenPoints;
    }
}
