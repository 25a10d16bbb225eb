using Cavra.Actors.Clouds;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Clouds.Transfers;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>
/// Refuses a command that would take the worker's directory for its author's. It accepts what it cannot tell, and leaves the transfers that
/// could then lose data to <see cref="TransferRule"/>.
/// </summary>
internal sealed class LocalPathRule(PlannedStep step, PlanningRequest request)
{
    private const string Redirection = "(write)";

    private readonly string[] _programs = PlannedCloud.From(step.Target)!.Programs;
    private readonly TransferRule _transfers = new(step, request.FindFolder(step), request.Intent.UsesCallerPaths);

    /// <param name="input">The text that is piped to the command, or null.</param>
    public string? FindProblem(string? input)
    {
        var lostData = _transfers.FindProblem() ?? FindProblemInPipedScript(input);
        return request.AnalyzeCommandAndRollback(step).Select(FindProblem).FirstOrDefault(found => found is not null) ?? lostData;
    }

    private string? FindProblemInPipedScript(string? input)
    {
        var hidden = request.AnalyzeCommandAndRollback(step).SelectMany(facts => facts.Opaque);
        if (input is null || !hidden.Any(part => part.Detail == OpaqueCommandKinds.ShellInputDetail))
            return null;
        var script = step with { Command = DefaultShell.CreateCommand(input) };
        return new TransferRule(script, request.FindFolder(step), request.Intent.UsesCallerPaths).FindProblem();
    }

    private string? FindProblem(CommandAnalysisResult facts)
    {
        var written = facts.Commands.Where(command => command.Program == Redirection).SelectMany(command => command.Arguments)
            .Where(word => !word.Dynamic && !word.Text.StartsWith("/dev/", StringComparison.Ordinal)).Select(word => word.Text).ToList();
        foreach (var command in facts.Commands.Where(command => _programs.Contains(command.Program)))
        {
            var directory = FindDirectory(command, facts);
            var problem = LocalOperandFinder.Find(command)
                .Where(operand => !_transfers.IsOwnFile(operand.Word.Text) && (operand.IsDestination || !written.Contains(operand.Word.Text)))
                .Select(operand => request.Intent.UsesCallerPaths ? CheckTypedOperand(operand, directory) : CheckRunbookOperand(operand, directory))
                .FirstOrDefault(found => found is not null);
            if (problem is not null)
                return problem;
        }

        var words = facts.Commands.Where(command => command.Program != Redirection).SelectMany(command => command.Arguments).ToList();
        var unused = written.Find(file => !_transfers.IsOwnFile(file) && !words.Exists(word => word.Text.EndsWith(file, StringComparison.Ordinal)));
        return request.Intent.UsesCallerPaths && unused is not null ? DescribeDestination(unused) : null;
    }

    /// <summary>Returns the directory in which the program looks for its files, or null if that is not known.</summary>
    private string? FindDirectory(AnalyzedCommand command, CommandAnalysisResult facts)
    {
        var hasMoved = facts.Commands.Any(
            other => other.Program is "cd" or "pushd" || (other.Program == "env" && ScriptDirectories.FindOption("env", other.Arguments) is not null));
        var directory = hasMoved ? command.Directory : step.WorkingDirectory;
        if (ScriptDirectories.FindOption(command.Program, command.Arguments) is not { } option)
            return directory;
        return option.Dynamic || directory is null ? null : WorkerPath.Combine(directory, option.Text);
    }

    private string? CheckTypedOperand(LocalOperand operand, string? directory)
    {
        var path = operand.Word.Text;
        if (operand.IsDestination)
            return IsDownloaded(path, directory) ? null : DescribeDestination(path);
        if (step.TypedFolder is not { } folder)
            return $"The command reads {path} on your machine, but it runs on a worker. Send the files with --folder DIR, and name them relative to it.";
        if (directory is null && path is not ['/' or '~', ..])
            return null;

        // The `cd` may be conditional, and the value of -chdir is itself relative to the start.
        string[] candidates = [WorkerPath.Combine(directory ?? "/", path), WorkerPath.Combine(StepFolder.CopyPath, path)];
        var inCopy = candidates.Where(StepFolder.IsInCopy).ToList();
        if (inCopy.Count == 0)
            return $"{path} is outside the folder {folder.Name}. Name files relative to the folder.";
        return operand.Word.IsPattern || inCopy.Exists(SentFolder.FromStep(step)!.Contains) ? null : $"The folder {folder.Name} does not contain {path}.";
    }

    private bool IsDownloaded(string path, string? directory) =>
        step.Copy is { IsFolder: true } && directory is not null && StepFolder.IsInCopy(WorkerPath.Combine(directory, path));

    /// <summary>An author who writes <c>/work</c>, sets <c>cwd</c> or changes the directory means the worker.</summary>
    private string? CheckRunbookOperand(LocalOperand operand, string? directory)
    {
        var path = operand.Word.Text;
        if (directory != WorkerPath.Work || _transfers.HasChangedDirectory || path.StartsWith('/') || TransferRule.IsPending(step, path))
            return null;
        return $"The command names the local path {path}, but the step has no folder. Add `folder`, or write /work/... for the files of this run.";
    }

    private static string DescribeDestination(string path) =>
        $"The command would write {path} on a worker, where it is deleted when the command ends. "
        + "Write to standard output instead, with - or /dev/stdout, and redirect that on your machine.";
}
