using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Checkouts;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads the calls of <c>git</c> that move a working tree to another commit, and the <c>fetch</c> before them (ADR 51).</summary>
internal sealed class GitProgram : IHostProgram
{
    private const string Transfer = "qvtp --quiet --verbose --tags --no-tags --prune --progress --no-progress --all";
    private const string Switching = "qt --quiet --detach --track? --no-track --guess --progress --no-progress";
    private const string Merging = "rn --ff --ff-only --no-ff --rebase? --no-rebase --no-edit --stat --no-stat --autostash --no-autostash";
    private const string Recursion = "--recurse-submodules";

    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["fetch"] = new(Transfer),
        ["pull"] = new($"{Transfer} {Recursion} {Merging}"),
        ["checkout"] = new($"{Switching} {Recursion} f =bB --force"),
        ["switch"] = new($"{Switching} {Recursion} df =cC --create= --force-create= --force --discard-changes"),
        ["reset"] = new($"{Recursion} q --quiet --hard"),
        ["submodule"] = new("qN --quiet --init --recursive --checkout --no-fetch"),
    };

    public IEnumerable<string> Names => ["git"];

    public ProgramSet GetSet(ProgramCall call) => Split(call) is { ResetsOrUsesSubmodules: true } ? ProgramSet.GitResets : ProgramSet.Deployments;

    public ProgramSet GetUndoSet(ProgramCall call)
    {
        var arguments = Split(call) is { } git ? Tables[git.Verb].ParseForMatches(git.Words) : null;
        return arguments is not null && Discards(arguments) ? ProgramSet.GitResets : GetSet(call);
    }

    public bool IsUndoExpected(ProgramCall call) => Split(call) is { Verb: not "fetch" };

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (!scope.ReadsTrees || Split(call) is not { } git)
            return null;
        if (call.HasUnknownArguments)
            throw new UnsupportedShellException("an argument of git that is computed at run time");
        var arguments = Tables[git.Verb].ParseForOperations(git.Words, scope, out var option)
            ?? throw new UnsupportedShellException($"'git {git.Verb} {option}', which can change more than the checked-out commit");
        if (!HasPlainOperands(git, arguments))
            throw new UnsupportedShellException($"'git {git.Verb}' with paths, a URL or a refspec");
        if (git.Verb == "fetch")
            return [];

        // Only the host can tell whether the operand of a checkout names files.
        var mayNameFiles = git.Verb == "checkout" && !arguments.Has("b", "B");
        var operand = mayNameFiles ? arguments.Operands.FirstOrDefault()?.Text : null;
        var request = ReadRequest(call, git, arguments);
        return [new(HostOperationKind.Checkout, scope.ToPath(git.Directory)) { Source = operand ?? "", Checkout = request }];
    }

    public HostImpact? ReadImpact(ProgramCall call) => ParseForMatches(call) is { Git.Verb: "fetch" } ? new(HostImpacts.Fetch) : null;

    public ProbeCall? ReadMatches(ProgramCall call)
    {
        if (ParseForMatches(call) is not var (git, arguments) || git.Verb is "fetch" or "submodule")
            return null;
        var earlier = ListEarlierCalls(call, git).ToList();
        return git.Verb == "pull" ? ReadPull(git, arguments, earlier) : ReadCheckout(git, arguments, earlier);
    }

    internal static bool IsKnown(ProgramCall call) => ParseForMatches(call) is not null;

    private static CheckoutRequest ReadRequest(ProgramCall call, GitCall git, ProgramArguments arguments)
    {
        var request = new CheckoutRequest(CheckoutVerb.Checkout)
        {
            DiscardsEdits = Discards(arguments),
            StashesEdits = arguments.Has("--autostash"),
            UpdatesSubmodules = git.Verb == "submodule" || arguments.Has(Recursion),
        };
        if (git.Verb == "submodule")
            return request with { Verb = CheckoutVerb.Submodule };
        if (git.Verb == "pull")
            return AsPull(arguments) with { Branch = FindSwitchedBranch(ListEarlierCalls(call, git)) };
        var revision = ReadRevision(arguments);
        if (FindFetch(call) is not { } fetch)
            return request with { Name = revision };
        if (revision == "FETCH_HEAD" || IsUpstream(revision))
            return AsPull(revision == "FETCH_HEAD" ? fetch : new([], []));
        return request with { Name = revision, Remote = GetOperand(fetch, 0), FollowsFetch = true };

        CheckoutRequest AsPull(ProgramArguments transfer) =>
            request with { Verb = CheckoutVerb.Pull, Remote = GetOperand(transfer, 0), Name = GetOperand(transfer, 1) };
    }

    /// <summary>Returns the arguments of the nearest earlier fetch or pull in the command, whatever runs between them.</summary>
    private static ProgramArguments? FindFetch(ProgramCall call)
    {
        for (var other = call.Previous; other is not null; other = other.Previous)
        {
            if (ParseForMatches(other) is { Git.Verb: "fetch" or "pull" } parsed)
                return parsed.Arguments;
        }

        return null;
    }

    private static string FindSwitchedBranch(IEnumerable<(GitCall Git, ProgramArguments Arguments)> earlier)
    {
        var lastSwitch = earlier.Where(other => other.Git.Verb is "checkout" or "switch").Select(other => other.Arguments).FirstOrDefault();
        return lastSwitch is { Operands: [{ Text: not "-" } only] } && !CreatesBranch(lastSwitch) ? only.Text : "";
    }

    private static string GetOperand(ProgramArguments arguments, int index) => arguments.Operands.ElementAtOrDefault(index)?.Text ?? "";

    private static string ReadRevision(ProgramArguments arguments) => GetOperand(arguments, 0) switch
    {
        "" => "HEAD",
        "-" => "@{-1}",
        var revision => revision,
    };

    private static bool Discards(ProgramArguments arguments) => arguments.Has("f", "--force", "--discard-changes", "--hard");

    private static bool IsUpstream(string revision) => revision is "@{u}" or "@{upstream}";

    /// <summary>Returns an empty text if the repository's settings decide.</summary>
    private static string ReadPullMode(ProgramArguments arguments) =>
        arguments.Options.LastOrDefault(option => option.Name is "r" or "--rebase" or "--no-rebase" or "--ff-only") switch
        {
            { Name: null } => "",
            { Name: "--no-rebase" or "--ff-only" } or { Value.Text: "false" } => "merge",
            _ => "rebase",
        };

    private static ProbeCall ReadPull(GitCall git, ProgramArguments arguments, List<(GitCall Git, ProgramArguments Arguments)> earlier)
    {
        var branch = FindSwitchedBranch(earlier);
        var needsCurrentBranch = arguments.Operands.Length < 2 && branch.Length == 0;
        return CreateCall("pull", git, branch, GetOperand(arguments, 0), GetOperand(arguments, 1), ReadPullMode(arguments)) with
        {
            DependsOn = needsCurrentBranch ? HostImpacts.Checkout : HostImpacts.None,
        };
    }

    private static ProbeCall ReadCheckout(GitCall git, ProgramArguments arguments, List<(GitCall Git, ProgramArguments Arguments)> earlier)
    {
        var revision = ReadRevision(arguments);
        var fetch = earlier.Where(other => other.Git.Verb is "fetch" or "pull").Select(other => other.Arguments).FirstOrDefault();
        var remote = fetch is null ? "" : fetch.Operands.FirstOrDefault()?.Text ?? "origin";
        var discards = Discards(arguments) ? "discards" : "";
        var namesFetchedBranch = remote.Length > 0 && revision.StartsWith(remote + "/", StringComparison.Ordinal);
        var mayNameRemoteBranch = revision.Contains('/', StringComparison.Ordinal) || revision == "FETCH_HEAD" || IsUpstream(revision);
        var dependencies = mayNameRemoteBranch && !namesFetchedBranch ? HostImpacts.Checkout | HostImpacts.Fetch : HostImpacts.Checkout;
        var fetchedNames = string.Join(' ', (fetch?.Operands ?? []).Skip(1).Select(word => word.Text));
        return CreateCall("checkout", git, revision, remote, git.Verb, discards, fetchedNames) with { DependsOn = dependencies };
    }

    private static ProbeCall CreateCall(string function, GitCall git, params string[] arguments) =>
        new("update", "checkouts", "checkout-probe", function, [git.Directory, .. arguments.Select(HostWord.FromText)], MatchEnforcement.Compared)
        {
            SharedScript = "checkout-lists",
            IsIndependent = true,
            IsCheckedBeforeRun = true,
            Impacts = [new(HostImpacts.Unknown), new(HostImpacts.Checkout), new(HostImpacts.Fetch)],
        };

    private static bool CreatesBranch(ProgramArguments arguments) =>
        arguments.Has("b", "B", "c", "C", "t", "--create", "--force-create", "--track");

    /// <summary>Lists the calls of git that directly precede this one in the same directory, nearest first.</summary>
    private static IEnumerable<(GitCall Git, ProgramArguments Arguments)> ListEarlierCalls(ProgramCall call, GitCall git)
    {
        for (var other = call.Previous; other is not null; other = other.Previous)
        {
            if (ParseForMatches(other) is not { Git.ResetsOrUsesSubmodules: false } parsed || parsed.Git.Directory.Code != git.Directory.Code)
                yield break;
            yield return parsed;
        }
    }

    private static (GitCall Git, ProgramArguments Arguments)? ParseForMatches(ProgramCall call)
    {
        if (!call.IsPlain || Split(call) is not { } git || git.Words.Any(word => word.Literal is null))
            return null;
        return Tables[git.Verb].ParseForMatches(git.Words) is { } arguments && HasPlainOperands(git, arguments) ? (git, arguments) : null;
    }

    /// <summary>A preview contacts only a configured remote, so an operand must not be a URL or a path.</summary>
    private static bool HasPlainOperands(GitCall git, ProgramArguments arguments)
    {
        if (git.Words.Any(word => word.Text == "--"))
            return false;
        var names = arguments.Operands.Select(word => word.Text).ToList();
        return git.Verb switch
        {
            "fetch" => names.TrueForAll(IsRefName),
            "pull" => names.Count <= 2 && names.TrueForAll(IsRefName),
            "submodule" => names is ["update", ..],
            "reset" => names.Count <= 1 && names.TrueForAll(name => IsRevision(name) || IsUpstream(name)),
            _ => names.Count <= 1 && names.TrueForAll(name => name == "-" || IsRevision(name)),
        };
    }

    private static bool IsRevision(string text) => IsRefName(text.Replace('~', '_').Replace('^', '_'));

    private static bool IsRefName(string text) => text is [var first, ..] and { Length: <= 200 } && char.IsAsciiLetterOrDigit(first)
        && text.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or '/' or '+' or '@');

    private static GitCall? Split(ProgramCall call)
    {
        var words = call.Arguments is [{ Literal: "--no-pager" }, .. var rest] ? rest : call.Arguments;
        var directory = HostWord.FromText(".");
        if (words is [{ Literal: "-C" }, var named, ..])
        {
            directory = named;
            words = words[2..];
        }

        if (call.Program != "git" || words is not [{ Literal: { } verb }, ..] || !Tables.ContainsKey(verb))
            return null;
        var changesWorkingTree = verb switch
        {
            "reset" => words.Any(word => word.Literal == "--hard"),
            "submodule" => words.Any(word => word.Literal == "update"),
            _ => true,
        };
        return changesWorkingTree ? new(directory, verb, words[1..]) : null;
    }

    /// <param name="Words">The words after the verb.</param>
    private sealed record GitCall(HostWord Directory, string Verb, ImmutableArray<HostWord> Words)
    {
        public bool ResetsOrUsesSubmodules => Verb is "reset" or "submodule" || Words.Any(word => word.Literal == Recursion);
    }
}
