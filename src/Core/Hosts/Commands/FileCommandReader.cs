using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the operations of one call of a program that changes files. Any option that is not listed here could touch other files.</summary>
/// <param name="toPath">Converts an operand to an absolute path.</param>
internal sealed class FileCommandReader(string program, ParsedCommandArguments arguments, Func<ShellWord, string> toPath, bool readsTrees)
{
    private static readonly FrozenDictionary<string, ReadOnlyCommandSyntax> Syntaxes = new Dictionary<string, ReadOnlyCommandSyntax>
    {
        ["cp"] = new("adfnPpTv =t --archive --force --verbose", "* ..."),
        ["mv"] = new("fnTv =t --force --verbose", "* ..."),
        ["install"] = new("cdDpTv =gmot --group= --mode= --owner= --directory --verbose", "* ..."),
        ["ln"] = new("fnsTv =t --force --no-dereference --symbolic --verbose", "* ..."),
        ["rm"] = new("fv --force --verbose", "* ..."),
        ["mkdir"] = new("pv =m --mode= --parents --verbose", "* ..."),
        ["touch"] = new("acm =dt", "* ..."),
        ["tee"] = new("a --append"),
        ["chmod"] = new("cfv --verbose", "* * ..."),
        ["chown"] = new("cfhv --verbose", "* * ..."),
        ["chgrp"] = new("cfhv --verbose", "* * ..."),
        ["sed"] = new("nErsuz =e ~i --expression= --in-place? --regexp-extended --follow-symlinks", "* ..."),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static readonly FrozenDictionary<string, ReadOnlyCommandSyntax> RecursiveSyntaxes = Syntaxes
        .Where(entry => entry.Key is "cp" or "chmod" or "chown" or "chgrp")
        .ToFrozenDictionary(entry => entry.Key, entry => AddRecursion(entry.Key, entry.Value), StringComparer.Ordinal);

    private readonly ILookup<char, ShellWord> _options = arguments.Options.ToLookup(option => ToLetter(option.Name), option => option.Value);

    /// <summary>Returns a reader for the call, or null if the program is not one that changes files.</summary>
    /// <exception cref="UnsupportedShellException">The arguments could have other effects.</exception>
    public static FileCommandReader? Create(string program, IReadOnlyList<ShellWord> words, Func<ShellWord, string> toPath, bool readsTrees = false)
    {
        if (!Syntaxes.TryGetValue(program, out var syntax))
            return null;
        if (readsTrees)
            syntax = RecursiveSyntaxes.GetValueOrDefault(program, syntax);
        if (words.Any(word => word.Dynamic))
            throw new UnsupportedShellException($"an argument of {program} that is computed at run time");
        if (program == "chmod" && words is [{ Text: ['-', 'r' or 'w' or 'x' or 's' or 't', ..] }, ..])
            words = [new ShellWord("--"), .. words];
        return syntax.MatchArguments(words, out var parsed) switch
        {
            ReadOnlyMatchResult.ReadOnly => new(program, parsed, toPath, readsTrees),
            ReadOnlyMatchResult.UnknownOption =>
                throw new UnsupportedShellException($"'{program} {parsed.LastExaminedWord.Text}', which can change more than the named files"),
            _ => throw new UnsupportedShellException($"{program} with too few arguments"),
        };
    }

    /// <summary>Returns whether an operand that names a link to a directory means the directory.</summary>
    public static bool EntersLink(ShellWord operand) => Path.GetFileName(operand.Text) is "" or ".";

    /// <param name="input">The program's standard input, or null if it is unknown.</param>
    public IEnumerable<HostOperation> ReadOperations(ContentSource? input) => program switch
    {
        "cp" => ReadPlacements(Copy),
        "mv" => ReadPlacements(Move),
        "ln" => ReadPlacements(_options.Contains('s') ? Symlink : HardLink),
        "install" => ReadInstall(),
        "rm" => ReadTargets(Remove),
        "mkdir" => ReadTargets(MakeDirectory).Select(operation => operation with { Mode = GetValue('m') }),
        "touch" => ReadTargets(Touch),
        "tee" => ReadTargets(Write).Select(operation => operation with { Content = input }),
        "chmod" => ReadTargets(ChangeMode, 1).Select(operation => operation with { Mode = arguments.Operands[0].Text }),
        "chgrp" => ReadTargets(ChangeOwner, 1).Select(operation => operation with { Group = arguments.Operands[0].Text }),
        "chown" => ReadTargets(ChangeOwner, 1).Select(AddOwner),
        _ => ReadEdits(),
    };

    /// <summary>Returns what sed prints without <c>-i</c>, or null if its input is unknown.</summary>
    public ContentSource? ReadSedOutput(ContentSource? input)
    {
        var files = ReadTargets(Edit, _options.Contains('e') ? 0 : 1).ToList();
        input = files.Count == 0 ? input : files.Count == 1 ? new("") { Files = [files[0].Target] } : null;
        return input is null || _options.Contains('i') ? null : input with { Filters = input.Filters.Add(BuildSedFilter()) };
    }

    private static ReadOnlyCommandSyntax AddRecursion(string program, ReadOnlyCommandSyntax syntax) =>
        new($"{syntax.Options} --recursive {(program == "cp" ? "rR" : "R")}", syntax.Operands);

    private static char ToLetter(string option) => option switch
    {
        "--follow-symlinks" => 'L',
        "--recursive" => 'R',
        _ => option.TrimStart('-')[0],
    };

    private string? GetValue(char option) => _options[option].LastOrDefault().Text;

    private HostOperation CreateOperation(HostOperationKind kind, ShellWord target) => new(kind, toPath(target))
    {
        Switches = string.Concat(_options.Select(option => option.Key)),
        FollowsLink = kind != ChangeOwner || !"hR".Any(_options.Contains) || EntersLink(target),
    };

    private IEnumerable<HostOperation> ReadTargets(HostOperationKind kind, int skipped = 0) =>
        arguments.Operands.Skip(skipped).Select(operand => CreateOperation(kind, operand));

    private HostOperation AddOwner(HostOperation operation)
    {
        var names = arguments.Operands[0].Text.Split(':', 2);
        return operation with { User = names[0].Length == 0 ? null : names[0], Group = names.ElementAtOrDefault(1) };
    }

    private IEnumerable<HostOperation> ReadPlacements(HostOperationKind kind)
    {
        var operands = arguments.Operands;
        var directory = GetValue('t') ?? (operands.Count == 1 && kind is Symlink or HardLink ? "." : null);
        if (directory is null && operands.Count == 1)
            throw new UnsupportedShellException($"{program} with too few arguments");
        // An omitted file input is an empty operand, for which the program changes nothing.
        foreach (var source in (directory is null ? operands[..^1] : operands).Where(operand => operand.Text.Length > 0))
        {
            var name = Path.GetFileName(source.Text.TrimEnd('/'));
            if (readsTrees)
            {
                var target = directory is null ? operands[^1] : _options['t'].LastOrDefault(new ShellWord(directory));
                yield return ReadExpandedPlacement(kind, source, name, target);
                continue;
            }

            if (name is "" or "." or ".." || (kind != Symlink && source.Text.EndsWith('/')))
                throw new UnsupportedShellException($"{program} on the directory {source.Text}");
            var destination = directory ?? operands[^1].Text;
            var isIntoDirectory = directory is not null || operands.Count > 2 || destination.EndsWith('/') || Path.GetFileName(destination) == ".";
            var operation = CreateOperation(kind, new(isIntoDirectory ? $"{destination}/{name}" : destination)) with
            {
                Source = kind == Symlink ? source.Text : toPath(source),
                Name = isIntoDirectory || _options.Contains('T') ? "" : name,
            };
            yield return kind == Copy && operation.Source == "/dev/null" && !operation.Has("ap")
                ? new(Write, operation.Target) { Content = new("") }
                : operation;
        }
    }

    /// <summary>The host decides whether the target is a directory, because <c>mv a/ b/</c> can also be a rename.</summary>
    private HostOperation ReadExpandedPlacement(HostOperationKind kind, ShellWord source, string name, ShellWord target)
    {
        var operation = CreateOperation(kind, target);
        var entersLink = kind == Copy && EntersLink(source);
        var hasUnknownName = name is "" or ".." or ['~', ..] || (name == "." && kind != Copy)
            || (PathPatternReader.HasWildcard(name) && (entersLink || !source.IsPattern));
        if (hasUnknownName || (operation.Has("Dn") && kind is not (Copy or Move) && (operation.Has("t") || EntersLink(target))))
            throw new UnsupportedShellException($"{program} with {source.Text} and {target.Text}, whose result Cavra cannot name");
        var path = kind == Symlink && !source.IsPattern ? source.Text : toPath(source);
        return operation with
        {
            Source = entersLink ? path + "/." : path,
            Name = name == "." || operation.Has("T") ? "" : name,
        };
    }

    private IEnumerable<HostOperation> ReadInstall()
    {
        var isDirectory = _options.Contains('d');
        foreach (var found in isDirectory ? ReadTargets(ChangeOwner) : ReadPlacements(Install))
        {
            var operation = found with { Mode = GetValue('m') ?? "755", User = GetValue('o'), Group = GetValue('g') };
            if (isDirectory || _options.Contains('D'))
                yield return new(MakeDirectory, isDirectory ? found.Target : HostPaths.GetParent(found.Target)) { Switches = "pD" };
            yield return operation;
            if (isDirectory)
                yield return new(ChangeMode, operation.Target) { Mode = operation.Mode };
        }
    }

    private IEnumerable<HostOperation> ReadEdits()
    {
        var suffix = GetValue('i') ?? "";
        if (!_options.Contains('i') || SedProgramClassifier.ClassifyArguments(arguments) == CodeEffect.Mutating)
            throw new UnsupportedShellException("a sed program that can write other files or run commands");
        if (suffix.AsSpan().ContainsAny("/*") || (suffix.Length > 0 && _options.Contains('L')))
            throw new UnsupportedShellException("a sed backup in another directory");
        return ReadTargets(Edit, _options.Contains('e') ? 0 : 1)
            .Select(edit => edit with { Name = suffix, Content = new("") { Files = [edit.Target], Filters = [BuildSedFilter()] } });
    }

    private ImmutableArray<string> BuildSedFilter() =>
    [
        "sed", "--sandbox", .. "nErz".Where(_options.Contains).Select(letter => $"-{letter}"),
        .. _options['e'].DefaultIfEmpty(arguments.Operands[0]).SelectMany(expression => new[] { "-e", expression.Text }),
    ];
}
