using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Treats two commands that hide no more than an unknown program like one, under <c>source_and_socat: one_approval</c>.</summary>
internal static class SourceAndSocatRule
{
    public static CommandAnalysisResult RemoveNamedSources(CommandAnalysisResult facts, PolicyQuestion question, PolicyData? data)
    {
        if (facts.Opaque.Count == 0 || !question.Command.Shell || !IsEnabled(question, data))
            return facts;
        var script = question.Command.Argv[0];
        var sources = new TypedLine(script).Calls.Where(call => IsSource(call.Program)).ToList();
        // A difference means that a wrapper or an inner shell has another one.
        if (sources.Count != facts.Commands.Count(command => IsSource(command.Program) && !command.IsVariant)
            || !sources.TrueForAll(call => NamedSourceFinder.IsNamedFile(call, script)))
            return facts;
        var named = sources.Select(call => (OpaqueCommandKinds.HiddenScript, OpaqueCommandKinds.DescribeHiddenCode(call.Program)));
        return facts with { Opaque = [.. facts.Opaque.Except(named)] };
    }

    /// <summary>Returns whether the command's arguments are not code. The analysis itself reports a <c>source</c> of anything else.</summary>
    public static bool HasNoCode(PolicyQuestion question, AnalyzedCommand command, PolicyData data) =>
        IsEnabled(question, data) && (IsSource(command.Program) || IsSocketClient(command));

    private static bool IsEnabled(PolicyQuestion question, PolicyData? data) =>
        question.IsOnHosts && data?.GetApprovalSettings(question.Profile) is { CanApproveSourcesAlone: true };

    private static bool IsSource(string program) => program is "source" or ".";

    private static bool IsSocketClient(AnalyzedCommand command)
    {
        if (command.Program != "socat" || command.Arguments.Any(word => word.Dynamic))
            return false;
        var match = SocketClientRegex.Match(string.Join('\n', command.Arguments.Select(word => word.Text)));
        return match.Success && !EngineSocketRegex.IsMatch(match.Value);
    }

    private static BoundedRegex SocketClientRegex => field ??= new(
        @"\A(-t\n?[0-9.]+\n)*((-|stdio)\n(unix(-connect|-client)?:)?/[\w./@-]+|(unix(-connect|-client)?:)?/[\w./@-]+\n(-|stdio))\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture);

    // Without a type, socat also opens devices and files, so such a path must be where sockets are.
    private static BoundedRegex EngineSocketRegex => field ??= new(
        @"docker|podman|containerd|crio|cri-o|lxd|incus|buildkit|k3s|libvirt|\.\.|/proc/|(\A|\n)/(?!(var/)?run/|var/lib/haproxy/|[^\n]*\.sock(et)?(\n|\z))",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture);
}
