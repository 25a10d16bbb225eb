using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook validate</c>, which validates runbooks without saving them.</summary>
internal static class RunbookValidateCommand
{
    internal static Command Create(CliContext context)
    {
        var files = RunbookCommands.CreateFilesArgument();
        var command = new Command("validate", "Validate runbooks without saving them (exits with code 1 if any runbook is invalid)") { files };
        if (!ManagedCliLauncher.IsManagedProcess) return command.WithApiOptions(context).DelegateToManagedCli();
        return command.WithApiHandler(context, "operator", async call =>
        {
            var allValid = true;
            var readResults = call.GetValue(files)
                .Select(file => (Path: file, File: ReadFileOrNull(context, file, out var problem), Problem: problem)).ToList();
            var specifiedFiles = readResults.Select(r => r.File).OfType<RunbookFile>().ToList();
            foreach (var (path, file, problem) in readResults)
            {
                var isValid = file is null
                    ? PrintReadError(call.Printer, problem!)
                    : PrintValidationResult(
                        call.Printer, path, AddPlaybookWarnings(await ValidateFileAsync(context, call, file, specifiedFiles), file));
                if (isValid)
                    await RunbookPolicySummaryPrinter.PrintPolicySummaryAsync(call, file!);
                allValid &= isValid;
            }

            return allValid ? ExitCodes.Ok : ExitCodes.Failed;
        }, (parsed, printer, reason) => ValidateOfflineAsync(context, parsed.GetValue(files)!, printer, reason));
    }

    /// <summary>Validates the files without a server, using the same rules. Referenced runbooks are resolved from local files.</summary>
    private static async Task<int> ValidateOfflineAsync(CliContext context, IReadOnlyList<string> files, CliOutputPrinter printer, string reason)
    {
        printer.PrintStatus($"validated offline, without checking the server's policy, hosts or saved runbooks: {reason.Split('\n')[0]}");
        var allValid = true;
        var readResults = files.Select(file => (Path: file, File: ReadFileOrNull(context, file, out var problem), Problem: problem)).ToList();
        var specifiedFiles = readResults.Select(r => r.File).OfType<RunbookFile>().ToList();
        foreach (var (path, file, problem) in readResults)
        {
            if (file is null)
            {
                allValid &= PrintReadError(printer, problem!);
                continue;
            }

            var resolver = new LocalRunbookResolver(null, specifiedFiles, f => f.ReadSiblingFiles(context));
            await resolver.ResolveReferencesAsync(file);
            var result = RunbookValidationBuilder.FromLoadResult(file.LoadRunbook(resolver), file.GetWarnings());
            allValid &= PrintValidationResult(printer, path, AddPlaybookWarnings(result, file));
        }

        return allValid ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static RunbookValidation AddPlaybookWarnings(RunbookValidation result, RunbookFile file) =>
        LocalPlaybookScanner.FindWarnings(file).ToList() is [_, ..] warnings ? RunbookValidationBuilder.AddWarnings(result, warnings) : result;

    /// <summary>Reads a file, or returns null and an error message, so that one unreadable file does not stop validation of the rest.</summary>
    private static RunbookFile? ReadFileOrNull(CliContext context, string path, out string? problem)
    {
        problem = null;
        try
        {
            return RunbookFile.Read(context, path);
        }
        catch (CliFailureException failure)
        {
            problem = failure.Message;
            return null;
        }
    }

    /// <summary>
    /// Validates a file on the server or, if it references unsaved local files, locally. The result has the same format either way.
    /// </summary>
    private static async Task<RunbookValidation> ValidateFileAsync(
        CliContext context, ApiCommandContext call, RunbookFile file, IReadOnlyList<RunbookFile> specifiedFiles)
    {
        var resolver = new LocalRunbookResolver(call, specifiedFiles, f => f.ReadSiblingFiles(context));
        if (!await resolver.ResolveReferencesAsync(file))
            return await file.ValidateAsync(call.Client, call.CancellationToken);
        var loaded = file.LoadRunbook(resolver);
        var filesToApply = string.Join(' ', resolver.DiscoveredFiles.Select(f => f.Path).Prepend(file.Path));
        return RunbookValidationBuilder.FromLoadResult(loaded, resolver.DiscoveredFiles.Select(f =>
            $"{f.GetId()} is not saved yet, so its steps were read from {f.Path}. To save the runbooks together: {CliExecutable.Name} runbook apply "
                + $"{filesToApply}").Concat(file.GetWarnings()));
    }

    private static bool PrintReadError(CliOutputPrinter printer, string message)
    {
        if (printer.IsJson) printer.PrintJson(RunbookValidationBuilder.FromReadError(message));
        else printer.PrintLine(message);
        return false;
    }

    private static bool PrintValidationResult(CliOutputPrinter printer, string file, RunbookValidation result)
    {
        var isValid = result.Valid;
        if (printer.IsJson)
        {
            printer.PrintJson(result);
            return isValid;
        }

        if (isValid) printer.PrintLine($"{file}: valid");
        foreach (var problem in result.Problems)
        {
            var code = problem.Code is { Length: > 0 } problemCode ? $" [{problemCode}]" : "";
            printer.PrintLine(
                $"{file}:{problem.Line}:{problem.Column}: {problem.Path}: {problem.Message}{code}");
        }

        foreach (var warning in result.Warnings) printer.PrintLine($"{file}: warning: {warning}");
        return isValid;
    }
}
