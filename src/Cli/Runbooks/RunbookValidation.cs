using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook validate</c>, which validates runbooks without saving them.</summary>
internal static class RunbookValidation
{
    internal static Command Create(CliContext context)
    {
        var files = RunbookCommands.Files();
        var command = new Command("validate", "Validate runbooks without saving them (exits with 1 if any is invalid)") { files };
        if (!ManagedProgram.IsThis) return command.Acting(context).ByManagedProgram();
        return command.Acting(context, "operator", async call =>
        {
            var good = true;
            var read = call.Value(files).Select(file => (Path: file, File: Read(context, file, out var problem), Problem: problem)).ToList();
            var given = read.Select(r => r.File).OfType<RunbookFile>().ToList();
            foreach (var (path, file, problem) in read)
            {
                var isGood = file is null ? Unread(call.Printer, problem!) : Print(call.Printer, path, await Check(context, call, file, given));
                if (isGood)
                    await RunbookOutlook.Print(call, file!);
                good &= isGood;
            }

            return good ? ExitCodes.Ok : ExitCodes.Failed;
        }, (parsed, printer, why) => CheckHere(context, parsed.GetValue(files)!, printer, why));
    }

    /// <summary>Validates the files without a server, using the same rules. Referenced runbooks are resolved from local files.</summary>
    private static async Task<int> CheckHere(CliContext context, IReadOnlyList<string> files, Printer printer, string why)
    {
        printer.Remark($"validated offline, without the server's policy, hosts and saved runbooks: {why.Split('\n')[0]}");
        var good = true;
        var read = files.Select(file => (Path: file, File: Read(context, file, out var problem), Problem: problem)).ToList();
        var given = read.Select(r => r.File).OfType<RunbookFile>().ToList();
        foreach (var (path, file, problem) in read)
        {
            if (file is null)
            {
                good &= Unread(printer, problem!);
                continue;
            }

            var nearby = new NearbyRunbooks(null, given, f => f.Beside(context));
            await nearby.FindUsed(file);
            good &= Print(printer, path, Answer(file.Load(nearby), file.Warnings()));
        }

        return good ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private static JsonElement Answer(LoadedRunbook loaded, IEnumerable<string> warnings) => new JsonObject
    {
        ["valid"] = loaded.Valid,
        ["problems"] = new JsonArray([.. loaded.Problems.Select(p => new JsonObject
        {
            ["line"] = p.Line,
            ["column"] = p.Column,
            ["path"] = p.Path,
            ["message"] = p.Message,
            ["code"] = p.Code,
        })]),
        ["warnings"] = new JsonArray([.. (loaded.Valid ? warnings : []).Select(w => JsonValue.Create(w))]),
    }.Element();

    /// <summary>Reads a file, or returns null and an error message, so that one unreadable file does not stop validation of the rest.</summary>
    private static RunbookFile? Read(CliContext context, string path, out string? problem)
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
    private static async Task<JsonElement> Check(CliContext context, ApiCall call, RunbookFile file, IReadOnlyList<RunbookFile> given)
    {
        var nearby = new NearbyRunbooks(call, given, f => f.Beside(context));
        if (!await nearby.FindUsed(file))
            return await call.Api.SendAsync(HttpMethod.Post, "/api/v1/runbooks/validate", file.Content(), call.Stop);
        var loaded = file.Load(nearby);
        var together = string.Join(' ', nearby.NotGiven.Select(f => f.Path).Prepend(file.Path));
        return Answer(loaded, nearby.NotGiven.Select(f =>
            $"{f.OwnId()} is not saved yet, so its steps were read from {f.Path}. To save the runbooks together: {ThisCommand.Name} runbook apply "
                + $"{together}").Concat(file.Warnings()));
    }

    private static bool Unread(Printer printer, string message)
    {
        var problem = new JsonObject { ["line"] = 1, ["column"] = 1, ["path"] = "", ["message"] = message };
        if (printer.Json) printer.Document(new JsonObject { ["valid"] = false, ["problems"] = new JsonArray(problem) }.Element());
        else printer.Line(message);
        return false;
    }

    private static bool Print(Printer printer, string file, JsonElement answer)
    {
        var isGood = answer.IsTrue("valid");
        if (printer.Json)
        {
            printer.Document(answer);
            return isGood;
        }

        if (isGood) printer.Line($"{file}: valid");
        foreach (var problem in answer.Items("problems"))
        {
            var code = problem.Text("code") is { Length: > 0 } known ? $" [{known}]" : "";
            printer.Line($"{file}:{problem.Text("line")}:{problem.Text("column")}: {problem.Text("path")}: {problem.Text("message")}{code}");
        }

        foreach (var warning in answer.Items("warnings")) printer.Line($"{file}: warning: {JsonRead.Shown(warning)}");
        return isGood;
    }
}
