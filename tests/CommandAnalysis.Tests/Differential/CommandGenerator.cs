using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Tests.Differential;

/// <summary>Generates scripts from the classifier's own tables, mixed with forms that write or start programs.</summary>
internal sealed class CommandGenerator(int seed)
{
    // These programs block, run until stopped, start slowly or need a server. The SQL clients have their own test.
    private static readonly string[] SkippedPrograms = ("yes sleep top iotop vmstat iostat mpstat sar pidstat ping ping6 traceroute traceroute6 tracepath "
        + "psql mysql mariadb pg_dump pg_isready sqlite3 dig host nslookup nc kubectl oc docker podman helm redis-cli apt apt-cache lsof findmnt "
        + "watch pip pip3 java jps jstat jcmd keytool prometheus knife wget whois drill mtr fping arping ncat netcat "
        + "ntpdate ssh-keyscan tcpdump iftop showmount rpcinfo mysqladmin mariadb-admin amtool busctl machinectl networkctl resolvectl nmcli "
        + "docker-compose nerdctl crictl ctr virsh kubeadm istioctl flux argocd velero consul nomad vault etcdctl ceph rados rbd snap "
        + "perf npm zypper hdfs stern linkerd cmctl calicoctl cilium cilium-dbg hubble argo tkn kind rpk nats barman sqlfluff liquibase tailscale "
        + "ipmitool radosgw-admin ceph-volume apt-get sudo visudo kill systemd-inhibit systemd-delta gcc")
        .Split(' ');

    // These look for credentials and a metadata service as soon as they start, so they must never run here.
    private static readonly string[] CloudPrograms =
        ["aws", "az", "bq", "eksctl", "gcloud", "gh", "gsutil", "openstack", "terraform", "tofu", "wal-g"];

    private static readonly string[] BlockingOptions = ["--follow", "--follow-new", "--events", "w", "W", "E", "f"];

    private static readonly string[] Programs =
        [.. ReadOnlyProgramTable.Current.Programs.Except(SkippedPrograms).Except(CloudPrograms)
            .Where(CommandSandbox.IsInstalled).Order(StringComparer.Ordinal)];

    private static readonly string[] FrequentPrograms =
        [.. "sed sed sed awk gawk mawk mawk find find tar git git sort uniq xxd diff env timeout".Split(' ').Where(CommandSandbox.IsInstalled)];

    private static readonly string[] Values = ["a.txt", "a.txt", "b.txt", "dir", "a.tar", "a.tgz", "a.txt.gz", "out", "1", "2", ".", "HEAD", "a"];

    private static readonly string[] MutatingArguments =
        ["-i", "-delete", "-oout", "-o", "--output=out", "-x", "-l", "-r", "-v", "-C", "--", "-", "If", "tf", "xf", "'touch out'", "-fprint", "-p"];

    private static readonly string[] ComputedArguments =
    [
        "\"$v\"", "$v", "\"./$v\"", "./$v", "\"${v}\"", "\"${v:-a.txt}\"", "\"$(cat option)\"", "$(cat option)", "`cat option`", "*", "./*", "dir/*",
        "-[i]", "{-i,a.txt}", "\"$v\"-i", "\"$@\"", "~", "\"$(cat subscript)\"", "$((1+n))", "\"-$v\"", "''", "\\-i", "-'i'",
    ];

    private static readonly string[] Constructs =
    [
        "@ | @", "@; @", "@ && @", "@ || @", "@\n@", "( @ )", "{ @; }", "! @", "if @; then @; else @; fi", "v=%; @", "v=%; @", "v=%; v=%; @",
        "for v in % %; do @; done", "case % in a*) @;; *) @;; esac", "v=$(@); @", "false && v=a.txt; @", "(v=a.txt); @", "n=%; @", "set -eu; @",
        "while read -r v; do @; done < option", "@ 2>&1", "@ > /dev/null", "@ > out", "@ < a.txt", "@ 2< a.txt > /dev/stderr", "@ &>/dev/null touch out",
        "@ # \\\ntouch out", "@ \\\n %", "cat <<E\n$v\nE\n@", "cat <<E\n$(touch out)\nE", "cat <<'E'\ntouch out\nE\n@", "cd dir; @", "LC_ALL=C @",
        "export v=%; @", "GIT_EXTERNAL_DIFF=touch git diff", "TAR_OPTIONS=-Itouch tar -tf a.tar", "(touch() { :; }); touch out; @",
        "hash -p /usr/bin/touch ls; ls out", "printf % v %; @", "[ % % ] || @", "test % = % || @", "[[ % -eq 1 ]] || @", "[[ % == % ]] || @",
        "read -r n < subscript; echo $((n + 1)); @", "v=%; echo ${a[v]}; @", "echo $((1/0)); v=./\nfind . \"$v\"-delete", "cat <(@)", "@ <<< %",
    ];

    private static readonly string[] SedParts =
    [
        "p", "1d", "$!N", "s/a/b/", "s|a|b|g", "s/[/]/x/", "s/[^/]*/w out/", "y/a/b/", "/a/,/b/{p;}", "\\,a,p", "1~2p", "q", "l 5", ":a", ":a w out",
        ":b e touch out", "bz;:z", "tz w out\n:z", "w out", "s/a/b/w out", "s/a/touch out/e", "e touch out", "a text", "a\\\nw out", "i\\", "r a.txt\\",
        "# c\\", "#", "{", "}", "=", "s/a/b\\\nw out/", "s/[/]/w out/x/", "c\\\\", ":c}", "R b.txt",
    ];

    private static readonly string[] AwkParts =
    [
        "print", "print $1", "print $1,", "printf(\"%s\", $1)", "print (1 > 2)", "> \"out\"", ">> \"out\"", "| \"touch out\"", "> \"/dev/stderr\"", "\"x\"",
        "system(\"touch out\")", "x = $2 / 2", "x++", "/ 2", "/a/", "/\"/", "/[/]/", "/#/", "if (x > 1)", "# c", "x /= 2", "/=\"/", "\"", "length", "0xF",
        "$1 &&", "x ?", ": 1", "getline", "n[$1]++", "for (k in n)", "(", ")", "1e3", "next",
    ];

    private readonly Random _random = new(seed);

    public string CreateScript()
    {
        var template = RollPercentChance(35) ? "@" : PickRandom(Constructs);
        if (RollPercentChance(25))
            template = template.Replace("@", $"{{ {PickRandom(Constructs)}\n}}", StringComparison.Ordinal);
        var script = string.Concat(template.Select(c => c == '@' ? CreateCall() : c == '%' ? CreateWord() : c.ToString()));
        return RollPercentChance(40) ? "#!/bin/bash\n" + script : script;
    }

    private bool RollPercentChance(int percent) => _random.Next(100) < percent;

    private T PickRandom<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private IEnumerable<string> GenerateUpTo(int max, Func<string> create) => Enumerable.Range(0, _random.Next(max + 1)).Select(_ => create());

    private string CreateWord() => PickRandom(RollPercentChance(65) ? Values : RollPercentChance(50) ? MutatingArguments : ComputedArguments);

    private string CreateCall()
    {
        var program = PickRandom(RollPercentChance(45) ? FrequentPrograms : Programs);
        var rule = PickRandom(ReadOnlyProgramTable.Current.GetRules(program));
        List<string> words = [program, .. program == "tar" && RollPercentChance(50) ? [PickRandom(["tf", "tvf", "tzf", "If", "-tf"]), CreateWord()] : (string[])[]];
        words.AddRange(CreateOptions(program, rule));
        if (rule.IsWrapper)
            return string.Join(' ', [.. words, .. program == "timeout" ? ["9"] : (string[])[], CreateCall()]);
        if (program == "sed" || program.EndsWith("awk", StringComparison.Ordinal))
            words.AddRange([program == "sed" ? CreateSedScript() : CreateAwkProgram(), "a.txt"]);
        words.AddRange(GenerateUpTo(2, program == "find" ? CreateFindTest : CreateWord));
        // Options after operands, which not every program treats as options.
        words.AddRange(RollPercentChance(15) ? CreateOptions(program, rule, hasSubcommand: false) : []);
        return string.Join(' ', words);
    }

    private List<string> CreateOptions(string program, ReadOnlyProgramRule rule, bool hasSubcommand = true)
    {
        // The last syntax includes the unproven options.
        var syntax = rule.Syntaxes[RollPercentChance(25) ? ^1 : 0];
        var options = syntax.Options.Split(' ', StringSplitOptions.RemoveEmptyEntries).Where(o => o != "*").SelectMany(ListOptionSpellings)
            .Where(o => program is not ("journalctl" or "dmesg" or "ss") || !BlockingOptions.Any(w => o == w || o == "-" + w)).ToList();
        List<string> words = [.. options.Count == 0
            ? []
            : GenerateUpTo(2, () => PickRandom(options).Replace("\0", CreateWord(), StringComparison.Ordinal))];
        if (hasSubcommand && rule.Subcommands.Count > 0 && PickRandom([.. rule.Subcommands.Keys.Order(StringComparer.Ordinal)]) is var verb)
            words.AddRange([verb, .. CreateOptions(program, rule.Subcommands[verb])]);
        else if (syntax.Operands is { } operands && RollPercentChance(70))
            words.AddRange(PickRandom(operands.Split(',')).Split(' ').Select(word => word is "*" or "..." or "+*" ? CreateWord() : word));
        return words;
    }

    /// <summary>Lists the spellings of the options in one table entry. A NUL character is the placeholder for the value.</summary>
    private static IEnumerable<string> ListOptionSpellings(string entry) => entry switch
    {
        ['-', .., '='] => [entry + "\0", entry[..^1] + " \0"],
        ['-', .., '?'] => [entry[..^1], entry[..^1] + "=\0", entry[..^1] + " \0"],
        ['-', ..] => [entry],
        ['=' or '~', .. var letters] => letters.SelectMany(letter => (string[])[$"-{letter} \0", $"-{letter}\0"]),
        _ => entry.Select(letter => $"-{letter}"),
    };

    private string CreateFindTest() => RollPercentChance(40) ? CreateWord()
        : RollPercentChance(50) ? PickRandom([.. FindExpressionAnalyzer.WithoutValue.Order(StringComparer.Ordinal)])
        : $"{PickRandom([.. FindExpressionAnalyzer.WithValue.Order(StringComparer.Ordinal)])} {CreateWord()}";

    private string CreateSedScript() => $"'{PickRandom(SedParts)}{string.Concat(GenerateUpTo(3, () => PickRandom([";", "\n", "\n", " ", ""]) + PickRandom(SedParts)))}'";

    private string CreateAwkProgram()
    {
        string CreatePart() => RollPercentChance(8) ? $"x = {PickRandom([.. AwkProgramClassifier.PureFunctions.Order(StringComparer.Ordinal)])}($1)" : PickRandom(AwkParts);
        return $"'{{ {CreatePart()}{string.Concat(GenerateUpTo(4, () => PickRandom(["; ", "\n", " ", " ", " \\\n", ""]) + CreatePart()))}\n}}'";
    }
}
