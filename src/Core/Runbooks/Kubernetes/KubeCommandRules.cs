using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Refuses typed commands for a cluster that could only hang or fail, in the same way for every client.</summary>
public static class KubeCommandRules
{
    private const string CopyAdvice = "`kubectl cp` would use the worker's files. `cavra do` and `cavra shell` use yours, if it is alone on its "
        + "line. In the API, use `upload` or `download` with `pod`.";

    public static Refusal? Check(AdHocCommand request)
    {
        var commands = request.GetAllCommands().Where(command => command is { Hosts.IsDefaultOrEmpty: true, Database: null }).ToList();
        var onlyCopies = commands is [var only] && KubeCall.ParsePlain(only.Text) is { Verb: "cp" };
        var canCreateFiles = !onlyCopies && commands.Exists(command => CanCreateFiles(command.Text));
        foreach (var command in commands.Where(command => !command.Text.StartsWith("#!", StringComparison.Ordinal)))
        {
            foreach (var call in KubeCall.FindAll(new(command.Text)).Where(call => !call.Has("-h", "--help")))
            {
                if (FindTerminalAdvice(call, command.Text) is { } advice)
                    return Refusal.Create(ApiError.NeedsTerminal, $"{call.Call.Program} {call.Verb} needs a terminal, so nothing was sent. {advice}");
                if (onlyCopies && request.Block is null && !call.IsHelm)
                    return Refusal.Create(ApiError.NoSuchFile, CopyAdvice);
                if (FindStateAdvice(call, command.Text) is { } lost)
                    return Refusal.Create(ApiError.StateNotKept, lost);
                if (!canCreateFiles && KubeFileFinder.Find(call).FirstOrDefault(file => !file.Path.StartsWith('/')) is { } missing)
                    return Refusal.Create(ApiError.NoSuchFile, DescribeMissingFile(missing));
            }
        }

        return null;
    }

    /// <summary>Returns whether the text may write a file that a later call reads.</summary>
    public static bool CanCreateFiles(string text)
    {
        var line = new TypedLine(text);
        return line.Outputs.Any()
            || line.Calls.Any(call => !KubeCall.IsClient(call.Program) && call.Program is not ("echo" or "sleep" or "true"))
            || KubeCall.FindAll(line).Exists(call => call.Verb == "cp" || (call.IsHelm && call.Verb is "create" or "pull" or "package"));
    }

    private static string DescribeMissingFile(KubeFileArgument file) => file switch
    {
        { Kind: KubeFileKind.Chart } => $"The worker does not have the chart {file.Path}. `cavra do` and `cavra shell` fetch it on your machine.",
        { IsUrl: true } => $"The worker cannot download {file.Path}. Download it first, and name the file.",
        _ => $"The worker has no file {file.Path}. `cavra do` and `cavra shell` send local files. Otherwise, use `-f -` with a here-document.",
    };

    private static string? FindTerminalAdvice(KubeCall call, string text)
    {
        var hasInput = call.Call.HasInput || text.Contains('<', StringComparison.Ordinal);
        var opensShell = call.Command is [] or [_] && call.Command.TrueForAll(word => CommandAnalyzer.IsShell(Path.GetFileName(word.Text)));
        var readsKeys = call.Has("-i", "-it", "-ti", "--stdin") && !hasInput;
        return call.Texts switch
        {
            _ when call.IsHelm => null,
            ["edit", ..] or ["apply", "edit-last-applied", ..] when !text.Contains("EDITOR=", StringComparison.Ordinal) =>
                "In `cavra do` or `cavra shell`, run `kubectl edit` by itself to use your editor. Otherwise, use `kubectl patch`.",
            ["exec", _] when opensShell && !hasInput => "Name the command: kubectl exec POD -- COMMAND",
            ["run" or "debug", ..] when opensShell && readsKeys => "Name the command after `--`.",
            ["attach", ..] when readsKeys => "Use: kubectl logs -f POD",
            ["port-forward" or "proxy", ..] when !text.Contains('&', StringComparison.Ordinal) =>
                "Its port would open on the worker. Use: kubectl exec POD -- curl localhost:PORT",
            _ => null,
        };
    }

    private static string? FindStateAdvice(KubeCall call, string text)
    {
        var mayWork = call.Has("--kubeconfig") || text.Contains("KUBECONFIG", StringComparison.Ordinal)
            || text.Contains("||", StringComparison.Ordinal);
        return call is { IsHelm: false, Texts: ["config", "set-context" or "use-context", ..] } && !mayWork
            ? "A context does not outlast its command. Add --namespace NAME, or run this by itself in `cavra shell CLUSTER`."
            : null;
    }
}
