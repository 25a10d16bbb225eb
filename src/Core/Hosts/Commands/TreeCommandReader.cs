using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the calls of <c>tar</c>, <c>unzip</c> and <c>find</c> whose changes stay within the named directories.</summary>
internal static class TreeCommandReader
{
    private static readonly ReadOnlyCommandSyntax Tar = new(
        "xzjJavpmok =fC --extract --gzip --bzip2 --xz --zstd --verbose --file= --directory= --strip-components= --exclude= --wildcards "
            + "--no-same-owner --same-owner --numeric-owner --no-same-permissions --preserve-permissions --acls --xattrs",
        Requires: "x --extract");

    private static readonly ReadOnlyCommandSyntax Unzip = new("qonj =d", "* ...");

    private static readonly string[] FindTests =
        ["-type", "-name", "-iname", "-path", "-user", "-group", "-perm", "-mtime", "-mmin", "-size", "-mindepth", "-maxdepth"];

    /// <summary>Returns null for any other program.</summary>
    /// <exception cref="UnsupportedShellException">The arguments could have other effects.</exception>
    public static IEnumerable<HostOperation>? Read(string program, IReadOnlyList<ShellWord> words, Func<ShellWord, string> toPath) => program switch
    {
        _ when words.Any(word => word.Dynamic) => null,
        "tar" => [ReadExtraction(program, Tar, ConvertBundledOptions(words), toPath)],
        "unzip" => [ReadExtraction(program, Unzip, words, toPath)],
        "find" => ReadFind(words, toPath),
        _ => null,
    };

    /// <summary>Converts the traditional form, as in <c>tar xzf FILE</c>.</summary>
    private static IReadOnlyList<ShellWord> ConvertBundledOptions(IReadOnlyList<ShellWord> words)
    {
        if (words is not [{ Text: [not '-', ..] letters }, ..])
            return words;
        var rest = new Queue<ShellWord>(words.Skip(1));
        var options = new List<ShellWord>();
        foreach (var letter in letters)
        {
            options.Add(new($"-{letter}"));
            if (letter is 'f' or 'C' && rest.TryDequeue(out var value))
                options.Add(value);
        }

        return [.. options, .. rest];
    }

    private static HostOperation ReadExtraction(
        string program, ReadOnlyCommandSyntax syntax, IReadOnlyList<ShellWord> words, Func<ShellWord, string> toPath)
    {
        if (syntax.MatchArguments(words, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            throw new UnsupportedShellException($"a call of {program} whose changes Cavra does not know");
        // tar applies a directory only to the members that follow it.
        var directories = parsed.GetOptionValues("C", "--directory", "d").DefaultIfEmpty(new(".")).ToList();
        if (directories.Count > 1 || (program == "tar" && parsed.Operands.Count > 0))
            throw new UnsupportedShellException($"{program} with several directories or named members");
        var archive = parsed.GetOptionValues("f", "--file").Concat(parsed.Operands).FirstOrDefault(new ShellWord("-"));
        return new(HostOperationKind.Extract, toPath(directories[0])) { Source = archive.Text == "-" ? "" : toPath(archive) };
    }

    private static IEnumerable<HostOperation>? ReadFind(IReadOnlyList<ShellWord> words, Func<ShellWord, string> toPath)
    {
        var roots = words.TakeWhile(word => word.Text is not (['-', ..] or "!" or "(")).ToList();
        var rest = words.Skip(roots.Count).Select(word => word.Text).ToList();
        if (roots.Count == 0
            || rest is not [.. var tests, "-exec", ("chmod" or "chown" or "chgrp") and var program, [not '-', ..], "{}", "+" or ";"])
            return null;
        // These programs follow a link that find passes to them.
        var pairs = tests.Chunk(2).ToList();
        if (!pairs.TrueForAll(pair => pair.Length == 2 && FindTests.Contains(pair[0])) || !pairs.Exists(pair => pair is ["-type", "f" or "d"]))
            return null;
        var kind = program == "chmod" ? HostOperationKind.ChangeMode : HostOperationKind.ChangeOwner;
        return roots.Select(root => new HostOperation(kind, toPath(root)) { Switches = "R", FollowsLink = FileCommandReader.EntersLink(root) });
    }
}
