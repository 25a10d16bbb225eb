using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Sends what a typed command needs from the requester's machine, and points the command at it. An instance serves one command.</summary>
internal sealed class KubeCommandPreparer(ApiCommandContext call)
{
    private const string StandardInput = "/dev/stdin";

    private readonly LocalFileArchive _archive = new();

    /// <summary>Whether an earlier command of the same run may create a file that is missing here.</summary>
    internal bool MayLackFiles { get; init; }

    internal static bool AppliesTo(CommandOfHandRequest request) =>
        request is { Hosts: null, Target: null, Folder: null, Command: { } text }
        && text is not ['#', '!', ..] && KubeCall.FindAll(new(text)).Count > 0;

    /// <summary>Returns whether piped data is a manifest or a Secret's value, which joins the files so that the worker masks its secrets.</summary>
    internal static bool ReadsDocument(string command) =>
        IsAboutSecret(command) || KubeCall.FindAll(new(command)).Exists(kube => kube.Options.Exists(ReadsInput));

    internal static bool HasSecretManifest(string text) => text.Replace("\"", "", StringComparison.Ordinal)
        .Replace(" ", "", StringComparison.Ordinal).Contains("kind:Secret", StringComparison.Ordinal);

    /// <summary>Rewrites the request's command. Returns false if an editor was left without a change.</summary>
    /// <param name="input">The command's standard input, or null.</param>
    internal async Task<bool> TryPrepareAsync(CommandOfHandRequest request, CommandSubmitter submitter, byte[]? input = null)
    {
        var text = request.Command!;
        if (KubeCall.ParsePlain(text) is { IsHelm: false, Verb: "edit" } edit && !edit.Has("-f", "--filename", "-h", "--help"))
        {
            request.Command = await new KubeObjectEditor(call, submitter, _archive).EditAsync(edit, request);
            return request.Command is not null;
        }

        text = KubeFileFinder.SplitLists(text);
        var edits = new TextEdits(text);
        var charts = await AddFilesAsync(text, edits);
        await MoveHelmSecretsAsync(text, edits, charts, input);
        text = edits.Apply();
        request.Command = input is null ? text : Redirect(text.Trim(), AddInput(text, input));
        return true;
    }

    internal Task<PreparedUpload?> UploadAsync(CommandOfHandRequest request) => _archive.UploadAsync(call, request);

    /// <inheritdoc cref="LocalFileArchive.ListContents()"/>
    internal IEnumerable<byte[]> ListContents() => _archive.ListContents();

    /// <summary>A command that names the file gets a dry run, which one with a redirection may not.</summary>
    private static string Redirect(string text, string path)
    {
        if (KubeCall.FindAll(new(text)).Find(kube => kube.Call.Words[0].Start == 0)?.Options.FindAll(ReadsInput) is not [var option])
            return $"{{\n{text}\n}} <{path}";
        var edits = new TextEdits(text);
        Replace(edits, new(option.Last, option.Value == "-" ? "-" : StandardInput, KubeFileKind.Data), path);
        return edits.Apply();
    }

    private static bool ReadsInput(KubeOption option) => option.Last.IsLiteral
        && (option is { Name: "-f" or "--filename" or "--values", Value: "-" } || option.Value?.Split('=')[^1] == StandardInput);

    private static bool PipesHelmValues(string text) => KubeCall.FindAll(new(text)).Exists(kube => kube.IsHelm && kube.Options.Exists(ReadsValues));

    private static bool ReadsValues(KubeOption option) => option.Name is "-f" or "--values" && ReadsInput(option);

    internal static bool IsAboutSecret(string text) => KubeCall.FindAll(new(text)).Exists(IsAboutSecret);

    internal static bool IsAboutSecret(KubeCall kube) =>
        !kube.IsHelm && kube.Texts is ["create" or "patch", var type, ..] && type.Split('/')[0] is "secret" or "secrets";

    private static bool IsValidKey(string key) => key.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');

    private static void Replace(TextEdits edits, KubeFileArgument file, string path) =>
        edits.Replace(file.Word, ShellQuoting.Quote(file.Prefix + path));

    /// <summary>Lists the files of <c>cat FILE | kubectl</c> and of <c>kubectl &lt; FILE</c>.</summary>
    private static IEnumerable<KubeFileArgument> FindPipedFiles(string text, TypedLine line)
    {
        var redirected = InputRegex.Matches(text.Split("<<")[0]).Select(match => match.Groups["path"])
            .Where(path => !line.Words.Any(word => word.Start < path.Index && path.Index < word.End))
            .Select(path => new TypedWord(path.Value, IsLiteral: true, path.Index, path.Index + path.Length));
        return redirected.Concat(line.Calls.Where(other => other.Program == "cat").SelectMany(cat => cat.Words.Skip(1)))
            .Where(word => word is { IsLiteral: true, Text: [not ('-' or '/'), ..] })
            .Select(word => new KubeFileArgument(word, word.Text, KubeFileKind.Data));
    }

    private static BoundedRegex InputRegex => field ??= new(@" < ?(?<path>[\w./-]+)(?=$|[\s;|&])", RegexOptions.ExplicitCapture);

    private static string FindCommonDirectory(List<string> paths)
    {
        var directory = Path.GetDirectoryName(paths[0]) ?? paths[0];
        while (paths.Exists(path => Path.GetRelativePath(directory, path).Split(Path.DirectorySeparatorChar)[0] is ".." or ".")
            && Path.GetDirectoryName(directory) is { } parent)
            directory = parent;
        return directory;
    }

    /// <summary>The worker finds the secrets in a manifest or in Helm's values, and the rest must stay readable in the diff.</summary>
    private string AddInput(string text, byte[] input)
    {
        var isDocument = input.AsSpan().IndexOf("apiVersion"u8) >= 0 || PipesHelmValues(text);
        return isDocument && !IsAboutSecret(text)
            ? _archive.Add(Actors.Kubernetes.LocalFiles.PipedManifestName, input)
            : _archive.AddSecret("stdin", input);
    }

    private async Task MoveHelmSecretsAsync(string text, TextEdits edits, Dictionary<int, byte[]> charts, byte[]? input)
    {
        foreach (var helm in KubeCall.FindAll(new(text)).Where(KubeSecretFinder.TakesValues))
        {
            var chart = charts.GetValueOrDefault(helm.Call.Words[0].Start);
            await new HelmSecretMover(call, _archive).MoveAsync(helm, text, edits, chart, helm.Options.Exists(ReadsValues) ? input : null);
        }
    }

    /// <summary>Returns the archives of the charts, by the position of their call.</summary>
    private async Task<Dictionary<int, byte[]>> AddFilesAsync(string text, TextEdits edits)
    {
        var charts = new Dictionary<int, byte[]>();
        var line = new TypedLine(text);
        var found = new List<(KubeFileArgument Argument, string Path, List<string> Files)>();
        var calls = KubeCall.FindAll(line);
        foreach (var kube in calls.Where(IsAboutSecret))
            MoveSecretValues(kube, edits);
        var named = calls.SelectMany(kube => KubeFileFinder.Find(kube).Select(file => (Call: kube, File: file)));
        var piped = FindPipedFiles(text, line).Select(file => (Call: calls.Find(IsAboutSecret) ?? calls[0], File: file));
        foreach (var (kube, file) in named.Concat(piped))
        {
            var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(file.Path, call.Context.CurrentDirectory));
            if (IsOnWorker(file, path, line))
                continue;
            if (file.Kind == KubeFileKind.Chart && !File.Exists(path))
            {
                var (name, content) = await ChartPacker.PackAsync(call, kube, file.Path, edits);
                Replace(edits, file, _archive.Add(name, content));
                charts[kube.Call.Words[0].Start] = content;
            }
            else if (!Path.Exists(path))
            {
                var problem = file.IsUrl ? $"download {file.Path} first, and name the file" : $"{file.Path} does not exist";
                throw LocalFileLister.CreateMissingError(problem);
            }
            else if (IsAboutSecret(kube) && file.Kind == KubeFileKind.Data)
            {
                AddTree([(file, path, LocalFileLister.List(path, file.Kind, isRecursive: false))], _archive.CreateSecretDirectory() + "/", edits);
            }
            else
            {
                found.Add((file, path, LocalFileLister.List(path, file.Kind, kube.Has("-R", "--recursive"))));
                if (file.Kind == KubeFileKind.Chart && new FileInfo(path).Length is > 0 and <= Actors.Kubernetes.LocalFiles.MaxBytes)
                    charts[kube.Call.Words[0].Start] = await File.ReadAllBytesAsync(path, call.CancellationToken);
            }
        }

        if (found.Count > 0)
            AddTree(found, "", edits);
        return charts;
    }

    /// <summary>The command may write the file itself, or mean one that is installed on the worker.</summary>
    private bool IsOnWorker(KubeFileArgument file, string path, TypedLine line)
    {
        var isWritten = line.Outputs.Concat(line.Calls.Where(other => other.Program == "tee").SelectMany(tee => tee.Words.Skip(1)))
            .Where(word => word.Start < file.Word.Start)
            .Any(word => Path.GetRelativePath(path, Path.GetFullPath(word.Text, call.Context.CurrentDirectory)) is not ['.', '.', ..]);
        if (isWritten || (line.ChangesDirectory && !Path.IsPathRooted(file.Path)))
            return true;
        var mayBeCreated = MayLackFiles || line.Outputs.Any() || line.Calls.Any(other => other.Program is "mkdir" or "cp" or "tar")
            || KubeCall.FindAll(line).Exists(kube => kube.IsHelm && kube.Verb is "create" or "pull" or "package");
        return !Path.Exists(path) && (file.Path.StartsWith('/') || (mayBeCreated && file.Kind != KubeFileKind.Chart));
    }

    /// <summary>The files keep their relative positions, which a kustomization relies on.</summary>
    private void AddTree(List<(KubeFileArgument Argument, string Path, List<string> Files)> found, string prefix, TextEdits edits)
    {
        var root = FindCommonDirectory([.. found.SelectMany(item => item.Files.Prepend(item.Path))]);
        foreach (var (argument, path, files) in found)
        {
            files.ForEach(file => _archive.AddFile(prefix + Path.GetRelativePath(root, file), file));
            Replace(edits, argument, LocalFileArchive.ToCommandPath(prefix + Path.GetRelativePath(root, path)));
        }
    }

    /// <summary>Everyone who can view a run sees its command, but not its files.</summary>
    private void MoveSecretValues(KubeCall kube, TextEdits edits)
    {
        foreach (var option in kube.Options.Where(option => option.Last.IsLiteral))
        {
            var replacement = (option.Name, option.Value?.Split('=', 2)) switch
            {
                ("--from-literal", [var key, var value]) when IsValidKey(key) =>
                    $"--from-file={key}={_archive.AddSecret(key.Trim('.') + "-value", Encoding.UTF8.GetBytes(value))}",
                ("-p" or "--patch", not null) => $"--patch-file={_archive.AddSecret("patch", Encoding.UTF8.GetBytes(option.Value!))}",
                _ => null,
            };
            if (replacement is not null)
                edits.Replace(option.Start, option.Last.End, replacement);
        }
    }
}
