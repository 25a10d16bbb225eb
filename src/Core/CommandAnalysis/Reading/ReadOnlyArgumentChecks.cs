using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>The checks that <c>read-only-programs.txt</c> names for what its option lists and operand patterns cannot express.</summary>
internal static class ReadOnlyArgumentChecks
{
    // Without a scheme, curl picks the protocol from these host name prefixes.
    private static readonly string[] GuessedProtocols = ["dict.", "ftp.", "imap.", "ldap.", "pop3.", "smtp."];

    // Git settings whose names contain these words can hold a credential.
    private static readonly string[] SecretSettingWords = ["auth", "credential", "header", "key", "pass", "proxy", "secret", "token", "url"];

    public static Predicate<ParsedCommandArguments>? FindByName(string name) =>
        FindGeneralCheck(name) ?? FindLanguageCheck(name) ?? FindProgramCheck(name) ?? FindGitCheck(name);

    private static Predicate<ParsedCommandArguments>? FindGeneralCheck(string name) => name switch
    {
        "constant" => parsed => AreAllConstant(parsed.All),
        "not-bare" => parsed => parsed.Options.Count + parsed.Operands.Count > 0,
        "plain-names" => parsed => parsed.Operands.TrueForAll(IsPlainName),
        "plain-operands" => parsed => parsed.Operands.TrueForAll(o => IsShellSafe(o) && !o.Text.Contains(' ', StringComparison.Ordinal)),
        "plain-words" => parsed => parsed.Operands.TrueForAll(IsShellSafe),
        "relative-path" => parsed => parsed.Operands.TrueForAll(o => !o.Dynamic && !o.Text.Contains("://", StringComparison.Ordinal)),
        "no-option-operands" => parsed => !parsed.Operands.Exists(ReadOnlyProgramRule.MayBeOption),
        "no-assignments" => parsed => !parsed.Operands.Exists(o => o.Dynamic || o.Text.Contains('=', StringComparison.Ordinal)),
        "single-statement" => parsed => parsed.Operands.TrueForAll(o => o.Text.AsSpan().IndexOfAny(';', '\n') < 0),
        // A shell reads `+n` as the opposite of `-n`.
        "script-file" => parsed => parsed.Operands.TrueForAll(o => o.Text is [not ('+' or '-'), ..]),
        "nft-config" => parsed => parsed.GetOptionValues("f", "--file").All(IsPathUnderEtc),
        "config-under-etc" => parsed => parsed.GetOptionValues("-f").All(IsPathUnderEtc),
        _ => null,
    };

    private static Predicate<ParsedCommandArguments>? FindLanguageCheck(string name) => name switch
    {
        "awk" => parsed => AwkProgramClassifier.ClassifyArguments(parsed) != CodeEffect.Mutating,
        // gawk opens files named `/inet/...` as network connections.
        "awk-proof" => parsed => AwkProgramClassifier.ClassifyArguments(parsed) == CodeEffect.ReadOnly
            && !parsed.Operands.Skip(1).Any(o => o.Text.StartsWith("/inet", StringComparison.Ordinal)),
        "sed" => parsed => SedProgramClassifier.ClassifyArguments(parsed) != CodeEffect.Mutating,
        "sed-proof" => parsed => SedProgramClassifier.ClassifyArguments(parsed) == CodeEffect.ReadOnly,
        "find" => parsed => FindExpressionAnalyzer.AppearsReadOnly(parsed.All),
        "find-proof" => parsed => FindExpressionAnalyzer.IsProvenReadOnly(parsed.All),
        // Functions such as `load_str` print other files.
        "yq-expression" => parsed => !parsed.Operands.Exists(o => YqLoaderRegex.IsMatch(o.Text)),
        "psql" or "mysql" or "sqlite3" => parsed =>
            SqlClientAnalyzer.FindByProgram(name)!.QuerySyntax.MatchArguments(parsed.All, out _) == ReadOnlyMatchResult.ReadOnly,
        "psql-proof" or "mysql-proof" or "sqlite3-proof" => parsed =>
            AreAllConstant(parsed.All) && SqlClientAnalyzer.FindByProgram(name.Split('-')[0])!.IsReadOnly(parsed.All),
        _ => null,
    };

    private static Predicate<ParsedCommandArguments>? FindProgramCheck(string name) => name switch
    {
        "tar-list" => IsTarListCommand,
        "tar-local" => UsesOnlyLocalArchives,
        // An operand with a plus sign is a command for the pager.
        "pager" => parsed => parsed.Operands.TrueForAll(o => o.Text is not ['+', ..] || o is { Dynamic: false, Text: "+F" or "+G" }),
        // A value with a comma changes a setting or resets a counter.
        "smartctl-log" => parsed => parsed.GetOptionValues("l", "--log").All(IsPlainName),
        // Other modes contact targets or print their passwords.
        "iscsi-session" => parsed => parsed.GetOptionValues("m", "--mode").ToList() is [{ Dynamic: false, Text: "session" }],
        // As root, testing another configuration gives nginx's directories to the user that it names.
        "nginx-main-config" => parsed => !parsed.GetOptionValues("p").Any()
            && parsed.GetOptionValues("c").All(file => file is { Dynamic: false, Text: "/etc/nginx/nginx.conf" }),
        "gcloud-summary" => GcloudProjectionCheck.UsesOnlySummaryFields,
        "rpm-query" => IsPlainRpmQuery,
        "apt-packages" => parsed => parsed.Operands.TrueForAll(IsAptPackage),
        // Without a cache-only option, yum and dnf download and store repository metadata.
        "package-cache" => parsed => parsed.GetOptionValues("C", "--cacheonly", "--installed").Any()
            || parsed.Operands is [{ Text: "history" }, ..] or [{ Text: "list" }, { Text: "installed" }, ..],
        "dig-query" => parsed => parsed.Operands.TrueForAll(o => o.Text is not ['+', ..] || IsPlainDigOption(o)),
        "curl" => CurlRequestAnalyzer.IsReadOnlyRequest,
        "curl-headers-to-stdout" => parsed => parsed.GetOptionValues("D", "--dump-header").All(IsStandardOutput),
        // `name@file` sends a file.
        "curl-query" => parsed => parsed.GetOptionValues("--data-urlencode").All(data => data.Text.Split('=', 2) is [var field, _]
            && !data.Dynamic && !field.Contains('@', StringComparison.Ordinal)),
        "wget-to-stdout" => parsed => parsed.GetOptionValues("O", "--output-document", "--spider").Any()
            && parsed.GetOptionValues("O", "--output-document").All(IsStandardOutput),
        "plain-http" => IsPlainHttpRequest,
        // Without a command or an inspection option, redis-cli reads commands from standard input.
        "redis-command" => parsed => parsed.Operands.Count > 0
            || parsed.GetOptionValues("--scan", "--bigkeys", "--memkeys", "--hotkeys", "--stat", "--latency", "--latency-history").Any(),
        "container-command" => StartsOnlyOneReader,
        "no-secrets" => parsed => !parsed.Operands.Exists(KubectlArguments.NamesSecrets),
        "health-endpoint" => parsed => parsed.GetOptionValues("--raw").All(IsHealthEndpoint),
        "known-resource-types" => HasKnownResourceTypes,
        // The response to a dry run contains the whole object, so a dry run on a Secret would read it.
        "dry-run" => parsed => parsed.GetOptionValues("--dry-run").ToList() is [{ Dynamic: false, Text: "server" or "client" }]
            && !parsed.HasEndMarker && !parsed.Operands.Exists(KubectlArguments.NamesSecrets),
        _ => null,
    };

    private static Predicate<ParsedCommandArguments>? FindGitCheck(string name) => name switch
    {
        // A word without a dot is a subcommand, such as `edit`.
        "git-config-key" => parsed => parsed.Operands.TrueForAll(key => !key.Dynamic && key.Text.Contains('.', StringComparison.Ordinal)),
        "git-config-without-secret" => parsed =>
            !parsed.Operands.Exists(key => Array.Exists(SecretSettingWords, word => key.Text.Contains(word, StringComparison.OrdinalIgnoreCase))),
        // Git's revision parser is not getopt, so it may read a value as an option.
        "no-git-output" => parsed => !parsed.SeparateValues.Exists(value => value.Text.StartsWith("--ou", StringComparison.Ordinal)),
        "git-revisions" => parsed => !parsed.SeparateValues.Exists(ReadOnlyProgramRule.MayBeOption)
            && parsed.GetOptionValues("--format", "--pretty").All(f => f.Text is null || (!f.Dynamic && !HasSignaturePlaceholder(f.Text))),
        _ => null,
    };

    private static bool AreAllConstant(IEnumerable<ShellWord> words) => words.All(word => !word.Dynamic);

    /// <summary>Whether the word is a constant name without separators that a program could interpret.</summary>
    private static bool IsPlainName(ShellWord word) =>
        word is { Dynamic: false, Text: [not ('.' or '-'), ..] } && word.Text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '@');

    /// <summary>Whether a shell would do nothing with the word but split it at spaces.</summary>
    private static bool IsShellSafe(ShellWord word) =>
        !word.Dynamic && word.Text.All(c => char.IsAsciiLetterOrDigit(c) || " _-./:=@%+".Contains(c, StringComparison.Ordinal));

    /// <summary>APT takes a word such as <c>no</c> or <c>0</c> after a switch as its value, so <c>-s no</c> is not a simulation.</summary>
    private static bool IsAptPackage(ShellWord word) => word is { Dynamic: false, Text: [(>= 'a' and <= 'z') or (>= '2' and <= '9'), ..] }
        && !word.Text.All(char.IsAsciiDigit)
        && word.Text.ToUpperInvariant() is not ("NO" or "FALSE" or "WITHOUT" or "OFF" or "DISABLE");

    private static bool IsStandardOutput(ShellWord file) => file is { Dynamic: false, Text: "-" or "/dev/null" };

    private static bool IsPathUnderEtc(ShellWord path) =>
        path is { Dynamic: false, Text: ['/', 'e', 't', 'c', '/', ..] } && !path.Text.Contains("..", StringComparison.Ordinal);

    /// <summary>A first argument without a dash is a cluster of old-style options, as in <c>tar tf x</c>.</summary>
    private static bool IsTarListCommand(ParsedCommandArguments parsed)
    {
        var oldStyle = parsed.All is [{ Text: not ['-', ..] } first, ..] ? first : new ShellWord("");
        return !oldStyle.Dynamic && oldStyle.Text.All(c => c is 't' or 'v' or 'f' or 'z' or 'j' or 'J')
            && (oldStyle.Text.Contains('t', StringComparison.Ordinal) || parsed.GetOptionValues("t", "--list").Any());
    }

    /// <summary>For an archive named <c>host:file</c>, tar starts a remote shell.</summary>
    private static bool UsesOnlyLocalArchives(ParsedCommandArguments parsed)
    {
        var archives = parsed.GetOptionValues("f", "--file").ToList();
        // Old-style options, as in "tar tf FILE", take their values from the words that follow, even from words that look like options.
        if (parsed.All is [{ Text: not ['-', ..] } letters, ..])
        {
            var count = letters.Text.Count(c => c == 'f');
            archives.AddRange(parsed.All.Skip(1).Take(count));
            if (letters.Dynamic || parsed.All.Skip(1).Take(count).Any(ReadOnlyProgramRule.MayBeOption))
                return false;
        }

        return archives.TrueForAll(a => a.Text is ['/', ..] or ['.', '/', ..]
            || (a is { Dynamic: false, Text: not null } && !a.Text.Contains(':', StringComparison.Ordinal)));
    }

    /// <summary>File names and the <c>:expand</c> formatter evaluate macros, which can start programs.</summary>
    private static bool IsPlainRpmQuery(ParsedCommandArguments parsed) =>
        parsed.Options is [{ Name: "q" or "--query" }, ..] && AreAllConstant(parsed.All)
        && !parsed.All.Any(word => word.Text.Contains("expand", StringComparison.Ordinal))
        && !parsed.Operands.Concat(parsed.GetOptionValues("--whatprovides"))
            .Any(word => word.Text is null || word.Text.AsSpan().IndexOfAny('%', ':') >= 0 || word.Text.EndsWith(".rpm", StringComparison.Ordinal));

    /// <summary>Options such as <c>+opcode</c> and <c>+ednsopt</c> send more than a query.</summary>
    private static bool IsPlainDigOption(ShellWord option) => !option.Dynamic
        && option.Text[(option.Text.StartsWith("+no", StringComparison.Ordinal) ? 3 : 1)..].Split('=')[0] is "short" or "all" or "answer"
            or "authority" or "additional" or "question" or "comments" or "stats" or "cmd" or "trace" or "tcp" or "time" or "timeout" or "tries"
            or "retry" or "search" or "recurse" or "dnssec" or "multiline" or "ttlid" or "nssearch";

    /// <summary>A line break in a header could inject a second request, or a command for a server that does not speak HTTP.</summary>
    private static bool IsPlainHttpRequest(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("H", "--header").All(IsPlainHeader)
        && parsed.GetOptionValues("A", "e", "r", "--user-agent", "--range").All(IsSingleLine)
        && !parsed.Operands.Exists(url => Array.Exists(GuessedProtocols, p => url.Text.StartsWith(p, StringComparison.OrdinalIgnoreCase)));

    private static bool IsPlainHeader(ShellWord header) =>
        IsSingleLine(header) && header.Text.Split(':', 2) is [var name, var value] && IsPlainName(new ShellWord(name))
        && (header.Dynamic || value.Trim().Length > 0)
        // X-HTTP-Method-Override turns a GET into another method.
        && !name.Contains("method", StringComparison.OrdinalIgnoreCase);

    private static bool IsSingleLine(ShellWord value) =>
        (!value.Dynamic || value.Dependencies == ShellWordExpander.CredentialMarker) && !value.Text.Any(char.IsControl);

    /// <summary>
    /// Returns whether <c>docker exec</c> starts a reader that starts nothing else, and that the analyzer finds at the same position. Other
    /// commands must not enter a container under an allow list entry that is limited to reads.
    /// </summary>
    private static bool StartsOnlyOneReader(ParsedCommandArguments parsed)
    {
        if (parsed.Operands is not [_, { Dynamic: false } path, .. var arguments]
            || !RemoteCommandParser.ParseContainerExecCommand("docker", [new ShellWord("exec"), .. parsed.All]).SequenceEqual(parsed.Operands[1..]))
            return false;
        var program = NestedCommandFinder.GetProgramName(path.Text);
        return program is not ("docker" or "podman") && !NestedCommandFinder.FindNestedCommands(program, arguments).Any()
            && ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out _);
    }

    private static bool IsHealthEndpoint(ShellWord path) => !path.Dynamic
        && (path.Text.EndsWith("?verbose", StringComparison.Ordinal) ? path.Text[..^"?verbose".Length] : path.Text).Split('/')
            is ["", "healthz" or "livez" or "readyz" or "metrics" or "version", .. var rest]
        && Array.TrueForAll(rest, part => IsPlainName(new ShellWord(part)));

    /// <summary>A computed resource type could be <c>secrets</c>, but a computed name of a known type is harmless.</summary>
    private static bool HasKnownResourceTypes(ParsedCommandArguments parsed) => parsed.Operands.Index().All(operand =>
        !operand.Item.Splits && (!operand.Item.Dynamic || operand.Item.Text.Contains('/', StringComparison.Ordinal)
            || (operand.Index > 0 && !parsed.Operands[0].Text.Contains('/', StringComparison.Ordinal))));

    /// <summary><c>%G</c> placeholders make Git start gpg.</summary>
    private static bool HasSignaturePlaceholder(string format) =>
        format.Split('%').Skip(1).Any(rest => rest.TrimStart('+', '-', ' ').StartsWith('G'));

    private static BoundedRegex YqLoaderRegex => field ??= new(
        @"(load_?(str|xml|props|base64)?|eval|system)\s*\(", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase);
}
