using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Performs <c>kubectl edit</c> in the requester's editor, and turns the result into a <c>kubectl patch</c>.</summary>
internal sealed class KubeObjectEditor(ApiCommandContext call, CommandSubmitter submitter, LocalFileArchive archive)
{
    private const int MaxInlineLength = 2000;

    /// <summary>Returns the command that applies the edit, or null if nothing was changed.</summary>
    internal async Task<string?> EditAsync(KubeCall edit, CommandOfHandRequest request)
    {
        var names = edit.Texts[1..].SelectMany(text => text.Split('/')).ToArray();
        if (names is not [var type, var name])
            throw new CliFailureException("name one object to edit, as in: kubectl edit configmap NAME", ExitCodes.Usage);
        if (type is "secret" or "secrets")
        {
            var advice = $"kubectl patch secret {name} -p '{{\"stringData\": {{\"KEY\": \"VALUE\"}}}}'";
            throw CliFailureException.WithCode("needs_terminal", $"Cavra shows no Secret's values. This stays private: {advice}", ExitCodes.Usage);
        }

        var editor = call.Context.GetVariable("KUBE_EDITOR") ?? LocalEditor.Find(call.Context);
        string[] target = edit.Namespace is { } space ? [type, name, "-n", space] : [type, name];
        var words = string.Join(' ', target.Select(ShellQuoting.Quote));
        var read = new CommandOfHandRequest
        {
            Command = $"{edit.Call.Program} get {words} -o yaml{AdHocCommand.HelperComment}",
            Cluster = request.Cluster,
            Namespace = request.Namespace,
            DefaultNamespace = request.DefaultNamespace,
            Reason = request.Reason,
        };
        var original = (await new OutputReader(call, submitter).ReadAsync(read))[0];
        if (await RunEditorAsync(editor, original) is { } patch)
            return $"{edit.Call.Program} patch {words} --type=json {FormatOption(patch)}";
        call.Printer.PrintStatus($"{type}/{name} is unchanged");
        return null;
    }

    private string FormatOption(string patch)
    {
        var isPlain = patch.Length <= MaxInlineLength && !patch.Contains("{{", StringComparison.Ordinal)
            && !patch.Contains('\\', StringComparison.Ordinal);
        return isPlain && !HardcodedSecretFinding.FindSecrets(patch).Any()
            ? $"-p {ShellQuoting.Quote(patch)}"
            : $"--patch-file={archive.Add("edit.json", Encoding.UTF8.GetBytes(patch))}";
    }

    /// <summary>Returns the patch, or null. A text that cannot be used stays on disk.</summary>
    private async Task<string?> RunEditorAsync(string editor, string original)
    {
        var folder = Directory.CreateTempSubdirectory("cavra-edit-");
        var file = Path.Combine(folder.FullName, "object.yaml");
        await File.WriteAllTextAsync(file, original, call.CancellationToken);
        try
        {
            if (await LocalEditor.RunAsync(editor, file, call.Context.CancellationToken) != 0)
                throw new FormatException("the editor failed");
            var edited = UserTextFileReader.Decode(file, await File.ReadAllBytesAsync(file, call.Context.CancellationToken));
            var patch = string.IsNullOrWhiteSpace(edited) ? null : ObjectPatchBuilder.FromEdit(original, edited);
            folder.Delete(recursive: true);
            return patch;
        }
        catch (FormatException error)
        {
            throw new CliFailureException($"nothing was sent: {error.Message}. Your text is in {file}");
        }
    }
}
