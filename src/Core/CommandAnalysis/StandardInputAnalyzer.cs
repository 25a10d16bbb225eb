using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>How much a command depends on its standard input, in ascending order.</summary>
public enum InputUse
{
    /// <summary>It does its work without input.</summary>
    Unlikely,

    /// <summary>It has an unknown program, or only prints a result that it computes from its input.</summary>
    Possible,

    /// <summary>It would make another change without its input, as <c>tee FILE</c> does.</summary>
    Certain,
}

/// <summary>Tells a client whether a typed command should wait for input that has not arrived. It decides nothing about policy.</summary>
public static class StandardInputAnalyzer
{
    private const int MaxDepth = 8;

    /// <summary>Programs that change something, and take no data from standard input unless an argument says so.</summary>
    private static readonly FrozenSet<string> NonReaders = WordSet.FromText("""
        : [ a2dismod a2dissite a2enmod a2ensite apache2ctl apachectl apk apt apt-get break cd certbot chattr chgrp chmod chown continue cp crontab
        curl date dnf docker docker-compose dpkg echo exit export fallocate false find firewall-cmd git groupadd groupdel helm hostnamectl install
        ip ip6tables iptables journalctl kill killall kubectl ln local logrotate mkdir mktemp modprobe mount mv nft nginx npm oc pip pip3 pkill
        podman printf reboot resize2fs return rm rmdir rpm rsync service set setfacl shift shutdown sleep snap supervisorctl swapoff swapon sync
        sysctl systemctl test timedatectl touch true truncate ufw umask umount unlink unset unzip useradd userdel usermod wait wget yum zypper
        """);

    private static readonly FrozenSet<string> Consumers = WordSet.FromText("""
        at batch chpasswd debconf-set-selections ip6tables-restore iptables-restore newusers sponge tee tr xargs
        """);

    private static readonly FrozenSet<string> Shells = WordSet.FromText("ash bash dash ksh sh su zsh");

    /// <summary>Programs that read standard input unless they get a file or code. The letters are the options that take a value.</summary>
    private static readonly FrozenDictionary<string, string> Filters = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["awk"] = "Fv",
        ["base64"] = "w",
        ["bunzip2"] = "",
        ["bzip2"] = "",
        ["cat"] = "",
        ["cut"] = "bcdf",
        ["envsubst"] = "",
        ["grep"] = "ABCm",
        ["gunzip"] = "",
        ["gzip"] = "",
        ["head"] = "cn",
        ["jq"] = "",
        ["md5sum"] = "",
        ["sed"] = "",
        ["sha256sum"] = "",
        ["sort"] = "kotST",
        ["tac"] = "",
        ["tail"] = "cn",
        ["uniq"] = "fsw",
        ["wc"] = "",
        ["xz"] = "T",
        ["zcat"] = "",
        ["zstd"] = "o",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static InputUse Analyze(string text) => Analyze(text, 0);

    private static InputUse Analyze(string text, int depth)
    {
        var script = ShellScriptParser.Parse(text, isBash: true);
        if (script.Error is not null || depth > MaxDepth)
            return InputUse.Possible;
        var commands = script.Commands.Where(command => command.Words.Count > 0).ToList();
        var use = commands.Where(command => !HasOwnInput(text, command)).Select(command => Classify(command.Words, depth)).DefaultIfEmpty().Max();

        // Input that goes to a whole block belongs to none of its commands.
        var hasFedBlock = ((string[])["done <", "} <", ") <", "| while", "| {", "| ("]).Any(mark => text.Contains(mark, StringComparison.Ordinal));
        var onlyReads = script.Commands.All(command => command.Writes.All(file => file.Text == "/dev/null")) && commands.TrueForAll(AppearsReadOnly);
        return use == InputUse.Certain && (onlyReads || hasFedBlock) ? InputUse.Possible : use;
    }

    private static bool AppearsReadOnly(ScriptCommand command)
    {
        var program = Path.GetFileName(command.Words[0].Text);
        return WrapperCommandSyntax.FindByProgram(program) is null
            && ReadOnlyCommandCatalog.AppearsReadOnly(program, [.. command.Words.Skip(1)], out _);
    }

    private static bool HasOwnInput(string text, ScriptCommand command)
    {
        if (command.Input is not null || command.Document is not null)
            return true;
        if (command.Words[^1].Source is not { } last || last.Start + last.Length > text.Length)
            return false;
        var redirections = text[(last.Start + last.Length)..].Replace(">&", ">", StringComparison.Ordinal).Split(';', '&', '|', '\n', ')', '#')[0];
        return redirections.Contains('<', StringComparison.Ordinal) && !NamesInput(redirections);
    }

    private static bool NamesInput(string word) =>
        word.Contains("/dev/stdin", StringComparison.Ordinal) || word.Contains("/fd/0", StringComparison.Ordinal);

    private static InputUse Classify(IReadOnlyList<ShellWord> words, int depth)
    {
        var program = Path.GetFileName(words[0].Text);
        ShellWord[] rest = [.. words.Skip(1)];
        string[] arguments = [.. rest.Select(word => word.Text)];
        if (words[0].Dynamic || depth > MaxDepth)
            return InputUse.Possible;
        if (Consumers.Contains(program) || Array.Exists(arguments, NamesInput))
            return InputUse.Certain;
        if (WrapperCommandSyntax.FindByProgram(program)?.FindInnerCommandIndex(rest, out _) is >= 0 and var inner)
        {
            var readsPassword = program == "sudo" && arguments[..inner].Any(word => word is "-S" or "--stdin");
            return readsPassword ? InputUse.Possible : Classify(rest[inner..], depth + 1);
        }

        if (Shells.Contains(program))
            return ClassifyShell(arguments, depth);
        if (Filters.TryGetValue(program, out var valueLetters))
            return ClassifyFilter(program, arguments, valueLetters);
        if (program is "docker" or "docker-compose" or "podman" or "kubectl" or "oc" && arguments.Any(word => word is "exec" or "run" or "attach"))
            return ClassifyContainerCommand(program, rest, depth);
        if (ClassifyByOptions(program, arguments) is { } use)
            return use;
        if (arguments.Any(word => word is "-" or "-f-" or "@-" or "-d@-" or [.., '=', '-'] || word.EndsWith("stdin", StringComparison.Ordinal)))
            return program is "crontab" or "helm" or "kubectl" or "oc" or "python" or "python3" ? InputUse.Certain : InputUse.Possible;
        return NonReaders.Contains(program) || ReadOnlyCommandCatalog.AppearsReadOnly(program, rest, out _) ? InputUse.Unlikely : InputUse.Possible;
    }

    private static InputUse? ClassifyByOptions(string program, string[] arguments) => (program, arguments) switch
    {
        ("aws" or "gcloud" or "gsutil", _) when arguments.SkipWhile(word => word != "-").Any(IsBucketUrl) => InputUse.Certain,
        ("dd", _) => arguments.Any(word => word.StartsWith("if=", StringComparison.Ordinal)) ? InputUse.Unlikely : InputUse.Certain,
        ("psql", _) when arguments.Any(word => word == "-" || word.Contains("stdin", StringComparison.OrdinalIgnoreCase)) => InputUse.Certain,
        ("psql", _) => HasOption(arguments, "cflV", "--command", "--file", "--list", "--version") ? InputUse.Unlikely : InputUse.Certain,
        ("mysql" or "mariadb", _) => HasOption(arguments, "eV", "--execute", "--version") ? InputUse.Unlikely : InputUse.Certain,
        ("crontab" or "python" or "python3" or "perl" or "ruby" or "node" or "php", [] or ["-u", _]) => InputUse.Certain,
        ("tar", [var first, ..]) when !arguments.Contains("-") && HasOption(["-" + first, .. arguments], "f", "--file") => InputUse.Unlikely,
        ("cp" or "mv" or "rm" or "ln", _) when HasOption(arguments, "iI", "--interactive") => InputUse.Possible,
        ("find", _) when arguments.Any(word => word is "-exec" or "-execdir" or "-ok") => ClassifyFind(arguments),
        ("git", _) when arguments.Any(word => word is "apply" or "am") => InputUse.Possible,
        ("docker" or "podman", _) when arguments.Contains("load") && !HasOption(arguments, "i", "--input") => InputUse.Possible,
        _ => null,
    };

    private static bool IsBucketUrl(string word) => word.Split("://")[0] is "s3" or "gs";

    /// <summary>The found files are the arguments of the program, so a filter reads those.</summary>
    private static InputUse ClassifyFind(string[] arguments) => arguments.Zip(arguments.Skip(1))
        .All(pair => pair.First is not ("-exec" or "-execdir" or "-ok") || NonReaders.Contains(pair.Second) || Filters.ContainsKey(pair.Second))
        ? InputUse.Unlikely
        : InputUse.Possible;

    private static InputUse ClassifyShell(string[] arguments, int depth)
    {
        var code = Array.FindIndex(arguments, word => word is ['-', not '-', ..] && word[^1] == 'c');
        if (code >= 0 && code + 1 < arguments.Length)
            return Analyze(arguments[code + 1], depth + 1);
        var readsScript = arguments.All(word => word is ['-'] or ['-', not '-', ..]) || arguments is ["-s", ..];
        return readsScript ? InputUse.Certain : InputUse.Possible;
    }

    private static InputUse ClassifyFilter(string program, string[] arguments, string valueLetters)
    {
        if (arguments.Contains("-"))
            return InputUse.Certain;
        var needsNoFile = program switch
        {
            "grep" => HasOption(arguments, "rR", "--recursive"),
            "jq" => HasOption(arguments, "n", "--null-input"),
            "awk" => arguments.Any(word => word.StartsWith("BEGIN", StringComparison.Ordinal) && word.Count(character => character == '{') == 1),
            _ => false,
        };
        var operands = arguments.Where((word, index) => !word.StartsWith('-') && (index == 0 || !TakesValue(arguments[index - 1]))).Count();

        // Each further -e brings another script or pattern.
        var scripts = program is "awk" or "grep" or "jq" or "sed" ? Math.Max(1, arguments.Count(word => word == "-e")) : 0;
        return needsNoFile || operands > scripts || arguments.Contains("--version") ? InputUse.Unlikely : InputUse.Certain;

        bool TakesValue(string word) => word is ['-', var letter] && valueLetters.Contains(letter, StringComparison.Ordinal);
    }

    /// <summary>Only Compose passes standard input on without being asked to.</summary>
    private static InputUse ClassifyContainerCommand(string program, ShellWord[] words, int depth)
    {
        string[] arguments = [.. words.Select(word => word.Text)];
        var end = Array.IndexOf(arguments, "--");
        var own = end < 0 ? arguments : arguments[..end];
        if (!HasOption(own, "i", "--interactive", "--stdin") && program != "docker-compose" && !own.Contains("compose"))
            return InputUse.Unlikely;
        if (end >= 0 && end + 1 < words.Length)
            return Classify(words[(end + 1)..], depth + 1);

        // Without options that take a value, the container's name is followed by the program.
        var rest = words.SkipWhile(word => word.Text != "exec").Skip(1).SkipWhile(word => word.Text is "-i" or "-t" or "-it" or "-ti" or "-T").ToArray();
        return rest is [{ Text: [not '-', ..] }, _, ..] ? Classify(rest[1..], depth + 1) : InputUse.Possible;
    }

    private static bool HasOption(string[] arguments, string letters, params string[] names) => arguments.Any(word =>
        word is ['-', not '-', ..] ? word.AsSpan().ContainsAny(letters) : names.Contains(word.Split('=')[0]));
}
