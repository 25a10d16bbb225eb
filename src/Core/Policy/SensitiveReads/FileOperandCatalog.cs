using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Describes how programs use the files in their arguments. A program that is not listed may print any file that it names.</summary>
internal static class FileOperandCatalog
{
    private static readonly FrozenSet<string> Searchers = CreateSet("grep egrep fgrep rgrep zgrep zegrep zfgrep bzgrep xzgrep zstdgrep rg ag");

    // The first operand is a pattern or a program, unless an option supplies it.
    private static readonly FrozenSet<string> Filters = CreateSet("awk gawk mawk nawk sed jq yq " + string.Join(' ', Searchers));

    // Every operand is a file whose content is printed.
    private static readonly FrozenSet<string> Printers = CreateSet(
        "cat tac nl head tail less more od xxd hexdump strings base32 base64 cut sort uniq rev paste join comm cmp diff fold fmt pr column expand "
        + "unexpand shuf iconv zcat bzcat xzcat zstdcat lz4cat gzip gunzip xz tar xmllint hd basenc look tsort numfmt zless zmore unxz "
        + "bzip2 bunzip2 zstd unzstd unzip " + string.Join(' ', Filters));

    // These print no file contents. A command that a wrapper starts is checked separately.
    private static readonly FrozenSet<string> NonPrinters = CreateSet(
        "(write) ls stat test [ du df wc find namei readlink realpath basename dirname getfacl lsattr findmnt lsof fuser which type echo printf cd "
        + "pushd export local readonly declare tr md5sum sha1sum sha256sum sha512sum cksum sudo doas env timeout nice ionice stdbuf time ps pgrep "
        + "systemctl journalctl kubectl oc helm docker podman dig host nslookup ping getent dpkg rpm");

    private static readonly FrozenSet<string> AlwaysRecursive = CreateSet("diff tar rgrep rg ag find");

    private static readonly string[] PrintedFileOptions = ["-files0", "template-file", "templatefile", "jsonpath-file", "columns-file"];

    public static bool IsPrinter(string program) => Printers.Contains(program);

    /// <summary>A file of names is quoted in error messages, and kubectl prints a template file that has no placeholders.</summary>
    public static bool CanPrint(AnalyzedCommand command) => !NonPrinters.Contains(command.Program)
        || command.Arguments.Any(word => Array.Exists(PrintedFileOptions, option => word.Text.Contains(option, StringComparison.Ordinal)));

    /// <summary>Returns whether the command prints the names of files, which another command may then read.</summary>
    public static bool ListsFiles(AnalyzedCommand command) =>
        command.Program is "ls" or "find" || (Searchers.Contains(command.Program) && HasOption(command, "lL", "--files-with"));

    public static bool IsRecursive(AnalyzedCommand command) => AlwaysRecursive.Contains(command.Program)
        || (command.Program is "gzip" or "gunzip" or "zcat" or "zstdcat" && HasOption(command, "r", "--rec"))
        || (Searchers.Contains(command.Program) && HasOption(command, "drR", "--rec", "--der", "--di"));

    /// <summary>Returns whether the command reads the working directory when it has no operand.</summary>
    public static bool DefaultsToWorkingDirectory(AnalyzedCommand command) =>
        command.Program is "ls" or "find" || (Searchers.Contains(command.Program) && IsRecursive(command));

    /// <summary>Splits the arguments into operands and the rest that may name a file. Search patterns and programs are in neither.</summary>
    public static (List<ShellWord> Operands, List<ShellWord> Options) SplitArguments(AnalyzedCommand command)
    {
        var (operands, options, arguments) = (new List<ShellWord>(), new List<ShellWord>(), command.Arguments);
        var valueLetters = GetValueLetters(command.Program);
        var expectsCode = Filters.Contains(command.Program)
            && !HasOption(command, command.Program is "jq" or "yq" ? "f" : "ef", "--reg", "--exp", "--file=", "--from-file", "--source")
            && !arguments.Any(word => word.Text == "--file");
        var acceptsOptions = true;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (command.Program == "find" && IsExcludedName(arguments, i))
                continue;
            if (!acceptsOptions || word.Text is not ['-', _, ..] || word.Source?.Expansions is [{ Offset: 0 }, ..])
            {
                // An unquoted expansion can supply the pattern and the files.
                if (!expectsCode || word.Splits)
                    operands.Add(word);
                expectsCode = false;
            }
            else if (word.Text == "--")
                acceptsOptions = false;
            else if (word is { Dynamic: false, Text: ['-', var letter] } && valueLetters.Contains(letter, StringComparison.Ordinal))
                i++;
            else if (!word.Text.StartsWith("--exclude", StringComparison.Ordinal))
                options.Add(word);
        }

        return (operands, options);
    }

    /// <summary>Returns whether the argument is the name in <c>! -name NAME</c>, and nothing in the call can reverse that test.</summary>
    private static bool IsExcludedName(IReadOnlyList<ShellWord> arguments, int index) =>
        index > 2 && arguments[index - 1].Text is "-name" or "-iname" && arguments[index - 2].Text is "!" or "-not"
        && arguments[index - 3].Text is not ("!" or "-not") && !arguments.Any(word => word.Text is "-o" or "-or" or "," or "(");

    /// <summary>Returns the directories of a listing, and those tests of <c>find</c> that every listed file passes.</summary>
    public static (List<ShellWord> Roots, ImmutableArray<string> Tests) SplitListing(AnalyzedCommand command)
    {
        if (command.Program != "find")
            return (GrepCall.Parse(command)?.Files ?? SplitArguments(command).Operands, []);
        var words = command.Arguments.SkipWhile(word => word.Text is "-H" or "-L" or "-P" or "--").ToList();
        var roots = words.TakeWhile(word => word.Text is not (['-', ..] or "(" or "!")).ToList();
        if (words is [{ Text: ['-', 'O' or 'D', ..] }, ..])
            return (SplitArguments(command).Operands, []);
        if (words.Exists(word => word.Text is "-o" or "-or" or "," or "-printf" or "-execdir"))
            return (roots, []);
        return (roots, ListLeadingNameTests(words[roots.Count..]));
    }

    private static ImmutableArray<string> ListLeadingNameTests(List<ShellWord> words)
    {
        List<string> tests = [];
        while (true)
        {
            var isNegated = words is [{ Text: "!" or "-not" }, ..];
            words = isNegated ? words[1..] : words;
            if (words is not [{ Text: "-name" or "-iname" or "-type" or "-mtime" or "-mmin" or "-maxdepth" } test, { Dynamic: false } value, ..])
                return [.. tests];
            if (test.Text is "-name" or "-iname")
                tests.AddRange(isNegated ? ["!", test.Text, value.Text] : (string[])[test.Text, value.Text]);
            words = words[2..];
        }
    }

    /// <summary>Returns the text after each <c>r</c> or <c>R</c> that may be sed's command to print a file.</summary>
    public static IEnumerable<ShellWord> ListSedIncludes(AnalyzedCommand command) =>
        (command.Program == "sed" ? command.Arguments : []).SelectMany(word => word.Text.Split('\n'))
            .SelectMany(line => Enumerable.Range(0, line.Length)
                .Where(i => line[i] is 'r' or 'R' && (i == 0 || !char.IsAsciiLetterLower(line[i - 1]) || line[0] == '-'))
                .Select(i => new ShellWord(line[(i + 1)..].Trim())));

    /// <summary>Returns the short options whose value is not a file.</summary>
    private static string GetValueLetters(string program) => program switch
    {
        "head" or "tail" => "nc",
        "cut" => "bcdf",
        "sort" => "kt",
        "sed" => "e",
        "diff" => "x",
        "awk" or "gawk" or "mawk" or "nawk" => "Fv",
        _ => Searchers.Contains(program) ? "ABCdem" : "",
    };

    private static bool HasOption(AnalyzedCommand command, string letters, params string[] longPrefixes) =>
        command.Arguments.Any(word => word.Text is ['-', not '-', ..]
            ? word.Text.AsSpan().ContainsAny(letters)
            : Array.Exists(longPrefixes, prefix => word.Text.StartsWith(prefix, StringComparison.Ordinal)));

    private static FrozenSet<string> CreateSet(string names) => names.Split(' ').ToFrozenSet(StringComparer.Ordinal);
}
