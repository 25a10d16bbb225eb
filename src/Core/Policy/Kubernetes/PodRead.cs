using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Kubernetes;

/// <summary>One <c>kubectl exec</c> that is proven to only read, and prints no environment or known credential file.</summary>
/// <param name="Target">The pod or workload, as it was typed.</param>
/// <param name="Searches">The files that it can print. The worker checks that none of them is a mounted Secret.</param>
internal sealed record PodRead(string Namespace, string Target, ImmutableArray<FileSearch> Searches)
{
    public static readonly RuleHit Rule = new("reads.pod", "Reading inside a pod needs approval.");

    // Shells and interpreters are missing, because they can print the environment.
    private static readonly FrozenSet<string> Programs = WordSet.FromText(
        "cat date df du free getent grep head hostname id ls netstat nproc nslookup ps ss stat tail top uname uptime wc whoami");

    /// <summary>Returns null unless planning has found the step to be a read that a grant can cover.</summary>
    public static PodRead? FromPlan(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step.Cluster is { ReadsPod: true } ? Parse(step, profile, data) : null;

    public static PodRead? Parse(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        var text = KubeCommandText.Format(step.Command);
        if (step is not { Cluster.Files: null, Irreversible: false } || PipedInput.Find(step.Files) is not null)
            return null;
        if (KubeCall.FindAll(new(text)) is not [var call] || !IsPlainExec(call))
            return null;
        StepCommand inner = new() { Argv = [.. call.Command.Select(word => word.Text)] };

        // The calls around it, such as a pipe into grep, must be reads too.
        var edits = new TextEdits(text);
        edits.Replace(call.Call.Words[0].Start, call.Call.Words[^1].End, "uptime");
        var outer = step.Command.Shell ? step.Command with { Argv = [edits.Apply()] } : inner;
        if (!ReadOnlyStepAnalyzer.IsCommandReadOnly(inner, data) || !ReadOnlyStepAnalyzer.IsCommandReadOnly(outer, data))
            return null;
        var question = new PolicyQuestion { Profile = profile, Command = inner, IsOnHosts = true };
        List<FileSearch> searches = [];
        if (CredentialReadFinder.FindRead(question, question.AnalyzeCommand(data), data, searches) is not null || !searches.TrueForAll(IsCheckable))
            return null;
        return new(call.Namespace ?? step.Cluster!.DefaultNamespace, call.Texts[1], [.. searches]);
    }

    private string ObjectName => Target.Contains('/', StringComparison.Ordinal) ? Target : "pod/" + Target;

    /// <summary>Returns the check of the permission and the pod's volumes, which precedes the approval.</summary>
    public UnnumberedPreview ToInspection() => new()
    {
        Command = new() { Argv = ["kubectl", "get", ObjectName, "-n", Namespace, "-o", "json"] },
        Searches = Searches,
        EnteredNamespace = Namespace,
    };

    private static bool IsPlainExec(KubeCall call) =>
        call is { IsLiteral: true, Texts: ["exec", [not '-', ..]], Command: [var program, ..], Call.HasInput: false }
        && call.Call.Words[0].Text is "kubectl" or "oc"
        && Programs.Contains(program.Text)
        && !call.Command.Exists(word => NamesInputFile(program.Text, word.Text))
        && !call.Command.Exists(word => CanLeaveContainer(word.Text.Split('/')))
        && call.Options.TrueForAll(option => option.Name is "-n" or "--namespace" or "-c" or "--container" or "-i" or "-t" or "-it" or "-ti");

    /// <summary>These options read a file, and an error then quotes its content.</summary>
    private static bool NamesInputFile(string program, string word) => (program, word) switch
    {
        ("date" or "du" or "ss" or "wc", ['-', '-', 'f', ..]) => true,
        ("date" or "ss", ['-', not '-', ..]) => word.Contains('f', StringComparison.OrdinalIgnoreCase),
        _ => false,
    };

    /// <summary>In a pod that shares the node's processes, the root of a process can be the node's.</summary>
    private static bool CanLeaveContainer(string[] names) => names.Contains("..") || (names.Contains("proc") && names.Contains("root"));

    /// <summary>The container's directory is unknown, and the links of a process lead anywhere.</summary>
    private static bool IsCheckable(FileSearch search) => search.Path.StartsWith('/')
        && search.Path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(name => name != ".").ToArray() switch
        {
            [] or ["dev", ..] => false,
            ["proc", _] or ["proc", "net" or "sys", ..] or ["proc", _, "status" or "limits" or "cgroup"] => search.IsNamedFile,
            ["proc", ..] => false,
            _ => true,
        };
}
