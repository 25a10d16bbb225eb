using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;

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
            var result = BuildValidationResult(file.LoadRunbook(resolver), file.GetWarnings());
            allValid &= PrintValidationResult(printer, path, AddPlaybookWarnings(result, file));
        }

        return allValid ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static JsonElement AddPlaybookWarnings(JsonElement result, RunbookFile file)
    {
        if (LocalPlaybookScanner.FindWarnings(file).ToList() is not [_, ..] warnings) return result;
        var extended = JsonObject.Create(result)!;
        extended["warnings"] = new JsonArray([.. result.GetItems("warnings").Select(w => w.GetString()).Concat(warnings).Select(w => JsonValue.Create(w))]);
        return extended.ToJsonElement();
    }

    private static JsonElement BuildValidationResult(RunbookLoadResult loaded, IEnumerable<string> warnings) => new JsonObject
    {
        ["valid"] = loaded.IsValid,
        ["problems"] = new JsonArray([.. loaded.Problems.Select(p => new JsonObject
        {
            ["line"] = p.Line,
            ["column"] = p.Column,
            ["path"] = p.Path,
            ["message"] = p.Message,
            ["code"] = p.Code,
        })]),
        ["warnings"] = new JsonArray([.. (loaded.IsValid ? warnings : []).Select(w => JsonValue.Create(w))]),
    }.ToJsonElement();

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
    private static async Task<JsonElement> ValidateFileAsync(
        CliContext context, ApiCommandContext call, RunbookFile file, IReadOnlyList<RunbookFile> specifiedFiles)
    {
        var resolver = new LocalRunbookResolver(call, specifiedFiles, f => f.ReadSiblingFiles(context));
        if (!await resolver.ResolveReferencesAsync(file))
            return await file.ValidateAsync(call.Api, call.CancellationToken);
        var loaded = file.LoadRunbook(resolver);
        var filesToApply = string.Join(' ', resolver.DiscoveredFiles.Select(f => f.Path).Prepend(file.Path));
        return BuildValidationResult(loaded, resolver.DiscoveredFiles.Select(f =>
            $"{f.GetId()} is not saved yet, so its steps were read from {f.Path}. To save the runbooks together: {CliExecutable.Name} runbook apply "
                + $"{filesToApply}").Concat(file.GetWarnings()));
    }

    private static bool PrintReadError(CliOutputPrinter printer, string message)
    {
        var problem = new JsonObject { ["line"] = 1, ["column"] = 1, ["path"] = "", ["message"] = message };
        if (printer.IsJson) printer.PrintJson(new JsonObject { ["valid"] = false, ["problems"] = new JsonArray(problem) }.ToJsonElement());
        else printer.PrintLine(message);
        return false;
    }

    private static bool PrintValidationResult(CliOutputPrinter printer, string file, JsonElement result)
    {
        var isValid = result.IsTrue("valid");
        if (printer.IsJson)
        {
            printer.PrintJson(result);
            return isValid;
        }

        if (isValid) printer.PrintLine($"{file}: valid");
        foreach (var problem in result.GetItems("problems"))
        {
            var code = problem.GetText("code") is { Length: > 0 } problemCode ? $" [{problemCode}]" : "";
            printer.PrintLine(
                $"{file}:{problem.GetText("line")}:{problem.GetText("column")}: {problem.GetText("path")}: {problem.GetText("message")}{code}");
        }

        foreach (var warning in result.GetItems("warnings")) printer.PrintLine($"{file}: warning: {ApiJsonExtensions.ToDisplayString(warning)}");
        return isValid;
    }
}
