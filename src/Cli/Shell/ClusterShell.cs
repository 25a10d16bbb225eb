using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Routes the lines that are typed for a cluster. As with plain kubectl, files and variables are those of the requester's machine.</summary>
internal sealed class ClusterShell(ShellSettings settings, CliContext context) : ShellTarget(settings)
{
    private static readonly string[] LocalPrograms =
        ["base64", "cat", "cp", "diff", "echo", "grep", "head", "jq", "ls", "mkdir", "printf", "pwd", "sed", "tail", "tr", "yq"];

    private readonly ClusterVariables _variables = new(context.GetVariable);
    private string _directory = context.CurrentDirectory;
    private string? _namespace;

    internal override bool StopsOnError => false;

    internal override string FormatPrompt(ChangeQueue queue, string queueStatus) =>
        $"{Settings.Target}{(_namespace is null ? "" : "/" + _namespace)}{queueStatus}$ ";

    internal static string ExpandAlias(string text) => text is ['k', ' ', ..] ? "kubectl" + text[1..] : text;

    internal override bool IsComplete(string text) => TypedLine.IsComplete(text);

    internal override string Prepare(string text) => _variables.Substitute(ExpandAlias(text));

    internal override async Task<LineResult> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        call = InDirectory(call);
        var (first, others) = TypedLine.SplitFirst(text);
        var handled = await TrySetStateAsync(call, first, queue) ? LineResult.Ok
            : await TrySaveOutputAsync(call, first, queue) ?? await TryCopyAsync(call, first, queue, mayRunNow: queue.Items.Count == 0);
        if (handled is not null)
            return others.Length == 0 || handled != LineResult.Ok ? handled : await EnterAsync(call, others, queue);
        if (IsLocal(new(text)))
            return await RunLocallyAsync(call, text);
        if (others.Length > 0 && IsLocal(new(first)))
        {
            var local = await RunLocallyAsync(call, first);
            return local == LineResult.Ok ? await EnterAsync(call, others, queue) : local;
        }

        if (new TypedLine(text).Outputs.Any())
        {
            throw CliFailureException.WithCode(
                ApiError.StateNotKept, "the file would stay on the worker. Enter `COMMAND > FILE` on a line of its own, or use :add.");
        }

        if (await CreateEntryAsync(call, text, queue) is not { } entry)
            return LineResult.Ok;
        if (queue.Items.Count == 0 && await TryReadAsync(call, entry) is { } result)
        {
            ExpectsEmptySubmit |= result.ExitCode == ExitCodes.Ok && KubeCall.FindAll(new(ExpandAlias(text))).Exists(MayReadSecrets);
            return result;
        }

        await queue.AddAsync(call, entry);
        return LineResult.Ok;
    }

    internal override async Task<LineResult> EnqueueAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (await TryCopyAsync(InDirectory(call), text, queue, mayRunNow: false) is { } copied)
            return copied;
        if (await CreateEntryAsync(InDirectory(call), text, queue) is { } entry)
            await queue.AddAsync(call, entry);
        return LineResult.Ok;
    }

    /// <summary>These lines only use local files and variables, or manage the requester's own chart repositories.</summary>
    private static bool IsLocal(TypedLine line) => line.Calls.Count > 0 && line.Calls.All(call =>
        LocalPrograms.Contains(call.Program) || call is { Program: "helm", Arguments: ["repo" or "search" or "show" or "dependency" or "pull", ..] });

    private static bool MaySetNamespace(string text) => text.Split(' ') is ["k" or "kubectl", "config", ..] or ["kubens", _] or ["oc", "project", _];

    private static string? FindNamespace(string text) => PlainCommandParser.Parse(text) switch
    {
        ["kubens", var name] => name,
        ["oc", "project", var name] => name,
        _ => KubeCall.ParsePlain(text) is { IsHelm: false, Texts: ["config", "set-context", ..] } call ? call.Namespace : null,
    };

    private static bool MayReadSecrets(KubeCall call) => call is { IsHelm: true, Verb: "get" }
        || call.Texts.Any(text => text.Contains("secret", StringComparison.OrdinalIgnoreCase));

    private static void CheckAliases(IEnumerable<string> definitions)
    {
        if (definitions.Any(definition => definition != "k=kubectl"))
            throw CliFailureException.WithCode(ApiError.StateNotKept, "this prompt has one alias, which is k for kubectl.");
    }

    private ApiCommandContext InDirectory(ApiCommandContext call) => call with { Context = call.Context with { CurrentDirectory = _directory } };

    private CommandOfHandRequest CreateRequest(string text) =>
        new() { Command = text, Cluster = Settings.Target, DefaultNamespace = _namespace, Timeout = Settings.Timeout };

    private async Task<LineResult> RunLocallyAsync(ApiCommandContext call, string text)
    {
        var (exitCode, output) = await LocalProgram.RunAsync(call, "bash", ["-c", text], _variables.Values);
        await call.Context.Out.WriteAsync(TerminalTextEscaper.EscapeMultiline(output));
        return new(exitCode);
    }

    private async Task<bool> TrySetStateAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (ClusterVariables.ParseAssignment(text) is var (name, source))
            _variables.Values[name] = _variables.Expand(source, isSplit: false) ?? await ComputeAsync(call, source, queue);
        else if (PlainCommandParser.SplitArguments(text) is ["unset", var unset])
            _variables.Values.Remove(unset);
        else if (text.StartsWith("cd ", StringComparison.Ordinal) && _variables.Expand(text[3..].Trim(), isSplit: true) is { } path)
            ChangeDirectory(Path.GetFullPath(path, _directory));
        else if (PlainCommandParser.SplitArguments(text) is ["alias", ..] words)
            CheckAliases(words.Skip(1));
        else if (new TypedLine(text).OnlySetsState)
            throw CliFailureException.WithCode(ApiError.StateNotKept, "this prompt keeps only NAME=VALUE, unset NAME and cd PATH, one at a time.");
        else if (MaySetNamespace(text) && FindNamespace(Prepare(text)) is { } space)
            SetNamespace(space);
        else
            return false;
        return true;
    }

    private void SetNamespace(string name) => _namespace =
        Actors.Kubernetes.KubernetesCluster.IsValidNamespace(name) ? name : throw new CliFailureException($"{name} is not a valid namespace.");

    private void ChangeDirectory(string path) =>
        _directory = Directory.Exists(path) ? path : throw new CliFailureException($"{path} is not a directory.");

    /// <summary>A value that needs no cluster, such as a new password, is computed here and never recorded.</summary>
    private async Task<string> ComputeAsync(ApiCommandContext call, string source, ChangeQueue queue)
    {
        var script = $"value={source} && printf %s \"$value\"";
        if (KubeCall.FindAll(new(script)).Count == 0)
        {
            var (exitCode, output) = await LocalProgram.RunAsync(call, "bash", ["-c", script], _variables.Values);
            return exitCode == 0 ? output : throw new CliFailureException($"the command exited with {exitCode}, so the variable is unchanged.");
        }

        if (queue.Items.Count > 0)
            throw CliFailureException.WithCode(ApiError.StateNotKept, "the value would be read before the queue runs. Use :submit first, or :now.");
        if (SecretReadFinder.PrintsValues(Prepare(script)))
        {
            throw CliFailureException.WithCode(
                "output_not_intact", "a Secret's values are masked, so nothing was sent. Save them with `COMMAND > FILE`, and name that file.");
        }

        return await ReadAsync(call, Prepare(script));
    }

    /// <summary>A Secret's generated value must be the same in the preview and the change, and must not become part of the command.</summary>
    private async Task<string> ComputeSecretValuesAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (KubeCall.FindAll(new(text)).Find(kube => kube.Call.Words[0].Start == 0) is not { } first || !KubeCommandPreparer.IsAboutSecret(first))
            return text;
        var edits = new TextEdits(text);
        foreach (var word in first.Options.Where(option => option.Name is "--from-literal" or "-p" or "--patch").Select(option => option.Last))
        {
            var source = text[word.Start..word.End];
            var needsShell = !word.IsLiteral && _variables.Expand(source, isSplit: true) is null;
            if (needsShell && KubeCall.FindAll(new("echo " + source)).Count == 0)
                edits.Replace(word, ShellQuoting.Quote(await ComputeAsync(call, source, queue)));
        }

        return edits.Apply();
    }

    /// <summary>Runs what a line pipes into a Secret here. Returns the rest of the line and its input, or the whole line and null.</summary>
    private async Task<(string Text, byte[]? Input)> ComputeSecretInputAsync(ApiCommandContext call, string text)
    {
        if (KubeCall.FindAll(new(text)) is not [var first, ..] || text[..first.Call.Words[0].Start].TrimEnd() is not [.. var producer, '|'])
            return (text, null);
        if (!KubeCommandPreparer.IsAboutSecret(first) || !TypedLine.IsComplete(producer) || TypedLine.SplitFirst(producer).Others.Length > 0)
            return (text, null);
        var (exitCode, output) = await LocalProgram.RunAsync(call, "bash", ["-o", "pipefail", "-c", $"{producer} | base64"], _variables.Values);
        return exitCode == 0
            ? (text[first.Call.Words[0].Start..], Convert.FromBase64String(output))
            : throw new CliFailureException($"the command exited with {exitCode}, so nothing was sent.");
    }

    private async Task<string> ReadAsync(ApiCommandContext call, string text, bool allowsChanges = false)
    {
        var request = CreateRequest(text);
        request.Reason = Settings.Reason;
        var preparer = new KubeCommandPreparer(call);
        if (!await preparer.TryPrepareAsync(request, Submitter))
            return "";
        var upload = await preparer.UploadAsync(request);
        var output = (await new OutputReader(call, Submitter) { NeedsIntactOutput = true, AllowsChanges = allowsChanges }.ReadAsync(request))[0];
        await (upload?.ReleaseAsync(call) ?? Task.CompletedTask);
        return output;
    }

    /// <summary>Writes the output of a read that ends in <c>&gt; FILE</c> to a local file. Returns null for any other line.</summary>
    private async Task<LineResult?> TrySaveOutputAsync(ApiCommandContext call, string typed, ChangeQueue queue)
    {
        if (new TypedLine(typed) is var line && (!line.Outputs.Any() || IsLocal(line)))
            return null;
        if (OutputRedirection.Parse(Prepare(typed)) is not { } redirection)
            return null;

        var result = LineResult.Ok;
        if (SecretReadFinder.PrintsValues(redirection.Command))
        {
            var request = CreateRequest(redirection.Command);
            request.Reason = Settings.Reason;
            result = new(await redirection.SaveSecretAsync(call, request, Submitter));
        }
        else
        {
            // A command in a container has no undo, so it need not wait for :submit unless other changes come first.
            var isExec = queue.Items.Count == 0 && KubeCall.FindAll(new(redirection.Command)) is [{ IsHelm: false, Verb: "exec" }];
            var output = await ReadAsync(call, redirection.Command, allowsChanges: isExec);
            var path = Path.GetFullPath(redirection.File, _directory);
            await (redirection.Appends
                ? File.AppendAllTextAsync(path, output, call.CancellationToken)
                : File.WriteAllTextAsync(path, output, call.CancellationToken));
        }

        if (result == LineResult.Ok && queue.Items.Count > 0)
            call.Printer.PrintStatus($"{redirection.File} has the state from before the queued changes");
        return result;
    }

    /// <summary>Queues a <c>kubectl cp</c>, or runs a download that nothing precedes. Returns null for any other line.</summary>
    private async Task<LineResult?> TryCopyAsync(ApiCommandContext call, string typed, ChangeQueue queue, bool mayRunNow)
    {
        if (KubeCall.FindAll(new(ExpandAlias(typed))) is not [{ Verb: "cp" }] || PodCopy.Parse(Prepare(typed)) is not { } copy)
            return null;

        var destination = copy.FindDestination(call);
        if (destination is not null && queue.Items.Any(item => item.Destination is not null))
            throw CliFailureException.WithCode("queue_full", "a run downloads one file. Use :submit first, or pack the files with tar.");

        var request = CreateRequest(typed);
        var upload = await copy.PrepareAsync(call, request, Submitter);
        if (destination is null || !mayRunNow)
        {
            await queue.AddAsync(call, new(typed, request) { Upload = upload, Destination = destination });
            return LineResult.Ok;
        }

        request.Reason = Settings.Reason;
        return new(await new FileDownloader(call).WatchAndFetchAsync(await Submitter.StartAsync(call, request), destination));
    }

    /// <summary>Returns null if an editor was left without a change.</summary>
    private async Task<QueuedChange?> CreateEntryAsync(ApiCommandContext call, string typed, ChangeQueue queue)
    {
        var (text, input) = await ComputeSecretInputAsync(call, ExpandAlias(typed));
        var request = CreateRequest(Prepare(await ComputeSecretValuesAsync(call, text, queue)));
        if (HasVisibleSecret(request.Command!))
            throw CliFailureException.WithCode(ApiError.SecretInCommand, "others can read this line. Put the Secret in a file for `apply -f`.");
        if (!KubeCommandPreparer.AppliesTo(request))
            return new(typed, request);
        var preparer = new KubeCommandPreparer(call) { MayLackFiles = queue.Items.Any(item => KubeCommandRules.CanCreateFiles(item.Label)) };
        if (!await preparer.TryPrepareAsync(request, Submitter, input))
            return null;
        return new(typed, request) { Upload = await preparer.UploadAsync(request) };
    }

    /// <summary>Returns whether the line has a Secret's value that cannot travel as a file, such as a variable that is assigned before it.</summary>
    private static bool HasVisibleSecret(string text)
    {
        if (text.Contains("<<", StringComparison.Ordinal) && KubeCommandPreparer.HasSecretManifest(text))
            return true;
        var calls = KubeCall.FindAll(new(text)).FindAll(KubeCommandPreparer.IsAboutSecret);
        return calls.Exists(kube => kube.Has("--docker-password"))
            || (calls.Count > 0 && ClusterVariables.ParseAssignment(text.Split('\n')[0]) is not null && calls.Exists(HasComputedValue));

        static bool HasComputedValue(KubeCall kube) =>
            kube.Call.HasInput || kube.Options.Exists(option => option is { Name: "--from-literal" or "-p" or "--patch", Last.IsLiteral: false });
    }

    /// <summary>Returns null if the line must wait in the queue.</summary>
    private async Task<LineResult?> TryReadAsync(ApiCommandContext call, QueuedChange entry)
    {
        try
        {
            var result = await Runner.ReadAsync(call, entry);
            await (entry.Upload?.ReleaseAsync(call) ?? Task.CompletedTask);
            return result;
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotReadOnly)
        {
            return null;
        }
    }
}
