using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>
/// Reads the calls of <c>apt</c>, <c>apt-get</c> and <c>apt-mark</c> that change packages. Root simulates them before the approval, so no
/// accepted argument can change a setting, name a file or turn off the simulation.
/// </summary>
internal sealed class AptProgram : IHostProgram
{
    private static readonly OptionTable Options = new(
        matchesOnly: "yqfmuV =t --yes --assume-yes --quiet --fix-broken --fix-missing --ignore-missing --show-upgraded "
        + "--verbose-versions --target-release= --no-install-recommends --install-recommends --no-install-suggests --install-suggests "
        + "--only-upgrade --no-upgrade --reinstall --with-new-pkgs --purge --autoremove --auto-remove --no-remove --ignore-hold "
        + "--allow-downgrades --allow-change-held-packages");

    private const string PromptNote = "Cavra answers yes, accepts default settings and keeps edited configuration files "
        + "(-y, --allow-downgrades, DEBIAN_FRONTEND=noninteractive, --force-confdef, --force-confold).";

    public IEnumerable<string> Names => ["apt", "apt-get", "apt-mark"];

    public ProbeCall? ReadMatches(ProgramCall call) => call.Program switch
    {
        "apt" or "apt-get" when call.Arguments.Any(word => IsChangeVerb(word.Literal)) => ReadChange(call),
        "apt-mark" => ReadMark(call),
        _ => null,
    };

    /// <summary>Returns a call that only tells approvers that there is no list, if a command that no reader accepts appears to run apt.</summary>
    public static ProbeCall? ReadIndirect(IEnumerable<string?> words) => words.SkipWhile(word => word is not ("apt" or "apt-get")).Any(IsChangeVerb)
        ? CreateUnsupported("apt runs in a loop, through another program or with computed arguments")
        : null;

    private static ProbeCall? ReadChange(ProgramCall call)
    {
        if (!call.IsPlain)
            return CreateUnsupported("the command computes an argument, or sets a variable other than DEBIAN_FRONTEND");
        if (call.Arguments.Any(word => word.Literal == "--") || Options.ParseForMatches(call.Arguments) is not { } parsed
            || !parsed.GetValues("t", "--target-release").TrueForAll(IsName))
            return CreateUnsupported("Cavra cannot simulate one of the options");
        if (parsed.Operands is not [var verb, .. var packages] || !IsChangeVerb(verb.Literal))
            return null;
        if (!packages.All(IsFromRepository))
            return CreateUnsupported("an argument may name a file instead of a package");
        return CreateCall("change", "apt", call) with
        {
            IsAlsoCompared = true,
            SurvivesStop = true,
            LimitNote = PromptNote,
            DependsOn = HostImpacts.Content | HostImpacts.Deletion,
            PathStarts = ["/etc/apt/", "/var/lib/apt/", "/var/lib/dpkg/"],
        };
    }

    private static ProbeCall? ReadMark(ProgramCall call) =>
        call is { IsPlain: true, Arguments: [{ Literal: "hold" or "unhold" or "auto" or "manual" }, _, ..] } && call.Arguments.All(IsName)
            ? CreateCall("mark", "apt_mark", call) with { IsIndependent = true }
            : null;

    private static ProbeCall CreateCall(string action, string function, ProgramCall call) =>
        new(action, "packages", "apt", function, [HostWord.FromText(call.Program), .. call.Arguments], MatchEnforcement.Limited);

    private static ProbeCall CreateUnsupported(string reason) =>
        new("change", "packages", "apt", "apt_unsupported", [HostWord.FromText(reason)], MatchEnforcement.Estimate);

    private static bool IsChangeVerb(string? word) => word
        is "install" or "reinstall" or "upgrade" or "dist-upgrade" or "full-upgrade" or "remove" or "purge" or "autoremove" or "autopurge";

    private static bool IsName(HostWord word) => word.Literal is [not ('-' or '.'), ..] and { Length: <= 200 } name
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '+' or ':');

    /// <summary>Accepts names with a version or release, and search patterns.</summary>
    private static bool IsFromRepository(HostWord word) => word.Start is [var first, ..]
        && (char.IsAsciiLetterOrDigit(first) || first is '^' or '~' or '?')
        && !word.Start.EndsWith(".deb", StringComparison.Ordinal);
}
