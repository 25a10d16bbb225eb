using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis.Spelling;

/// <summary>Rewrites a command in the spelling that rules use for its effect, such as <c>docker stop</c> for <c>docker compose down</c>.</summary>
internal static partial class EquivalentCommandCatalog
{
    /// <summary>Returns the command under its program's usual name, or null if it already has that name.</summary>
    public static ShellWord[]? FindAlias(string path, IReadOnlyList<ShellWord> arguments)
    {
        var program = NestedCommandFinder.GetProgramName(path);
        // In `minikube kubectl -- ARGUMENTS`, the marker ends the options of minikube.
        if (program == "kubectl" && arguments is [{ Text: "--" }, ..])
            return [new(program), .. arguments.Skip(1)];
        var name = program switch
        {
            _ when path.EndsWith("/init.d/" + program, StringComparison.Ordinal) => "service " + program,
            "invoke-rc.d" => "service",
            "docker-compose" => "docker compose",
            "podman-compose" => "podman compose",
            "nerdctl" => "docker",
            "microk8s.kubectl" or "kubecolor" => "kubectl",
            "microk8s.helm" or "microk8s.helm3" or "helm3" => "helm",
            "terragrunt" => "terraform",
            "valkey-cli" or "keydb-cli" => "redis-cli",
            "mariadb-admin" => "mysqladmin",
            "mycli" => "mysql",
            "clickhouse" when arguments is [{ Text: "client" }, ..] => "clickhouse-client",
            "iptables-nft" or "iptables-legacy" or "ip6tables-nft" or "ip6tables-legacy" => program.Split('-')[0],
            "dnf5" or "microdnf" or "tdnf" => "dnf",
            "httpd" or "apache2" when arguments.Any(word => word.Text == "-k") => "apachectl",
            "chgrp" => "chown",
            _ => null,
        };
        return name is null ? null : [.. ToWords(name), .. arguments];
    }

    /// <summary>Returns a command with the same effect, or null. It only has to match the same rules, and need not be valid.</summary>
    public static ShellWord[]? FindEquivalent(AnalyzedCommand command)
    {
        var arguments = command.Arguments;
        string[] texts = [.. arguments.Where(word => !word.Dynamic).Select(word => word.Text)];
        switch (command.Program)
        {
            case "service" or "rc-service" when arguments is [var unit, var action, ..]:
                return [new("systemctl"), action, unit];
            case "mysqladmin" when texts.Any(text => text.ToLowerInvariant() is "drop" or "dro" or "dr"):
                return [new("mysql"), new("-e"), new("DROP DATABASE name")];
            case "mysqladmin" when texts.Contains("shutdown", StringComparer.OrdinalIgnoreCase):
                return ToWords("systemctl stop mysql");
            case "crictl" or "ctr" when texts.TakeWhile(text => text is not ("exec" or "run")).Any(IsContainerRemoval):
                return ToWords("docker stop rm");
        }

        var synonyms = ListSynonyms(command, texts).Except(texts, StringComparer.Ordinal).Select(text => new ShellWord(text)).ToList();
        var optionsEnd = arguments.TakeWhile(word => word.Text != "--").Count();
        return synonyms.Count == 0 ? null : [new(command.Program), .. arguments.Take(optionsEnd), .. synonyms, .. arguments.Skip(optionsEnd)];
    }

    private static IEnumerable<string> ListSynonyms(AnalyzedCommand command, string[] texts) => command.Program switch
    {
        "docker" or "podman" when ZeroScaleRegex().IsMatch(string.Join(' ', texts)) => ["stop", "rm"],
        "docker" or "podman" => texts.TakeWhile(text => text is not ("exec" or "run")).SelectMany(ListContainerSynonyms),
        "kubectl" or "oc" or "helm" => ListKubeSynonyms(command, [.. texts.TakeWhile(text => text != "--")]),
        "redis-cli" when command.Subcommand.Verb is { Dynamic: false } verb => [verb.Text, verb.Text.ToUpperInvariant()],
        "terraform" or "tofu" when command.Subcommand.Verb?.Text != "apply" => [],
        "find" when RemovesWhatItFinds(command) => ["-delete"],
        "systemctl" when command.Subcommand.Verb?.Text is not ("start" or "restart") => [],
        var program => texts.TakeWhile(text => text != "--").SelectMany(text => ListWordSynonyms(program, text)),
    };

    private static string[] ListWordSynonyms(string program, string text) => program switch
    {
        "rm" =>
        [
            .. ListOptionSpellings(text, "rR", "--recursive"),
            .. ListOptionSpellings(text, "f", "--force"),
        ],
        "chmod" or "chown" => ListOptionSpellings(text, "R", "--recursive"),
        "aws" =>
        [
            .. ListOptionSpellings(text, "", "--delete"),
            .. ListOptionSpellings(text, "", "--force"),
            .. ListOptionSpellings(text, "", "--recursive"),
        ],
        "rpm" => ListOptionSpellings(text, "e", "--erase"),
        "pacman" => ListOptionSpellings(text, "R", "--remove"),
        "apt" or "apt-get" when text is "autopurge" or "auto-remove" => ["autoremove"],
        // `apt install NAME-` removes the package.
        "apt" or "apt-get" when text is [not '-', .., '-'] => ["remove"],
        "dnf" or "yum" or "zypper" when text is "rm" or "groupremove" => ["remove"],
        "terraform" or "tofu" when text is "-destroy" or "--destroy" or "-destroy=true" => ["destroy"],
        "btrfs" when text is "del" => ["delete"],
        "ipset" when text is "-F" or "--flush" => ["flush"],
        "ipset" when text is "-X" or "--destroy" => ["destroy"],
        "nginx" when text is "-sstop" or "-squit" => [text[2..]],
        "systemctl" when text.Split('.') is [var name and ("reboot" or "poweroff" or "halt" or "kexec" or "rescue" or "emergency"), "target"] =>
            [name],
        _ => [],
    };

    /// <summary>Returns all spellings of an option if the word holds one of them, even in a cluster or abbreviated.</summary>
    private static string[] ListOptionSpellings(string text, string letters, string longName)
    {
        var isShort = text is ['-', not '-', ..] && text.AsSpan().ContainsAny(letters);
        var isLong = text.Length > 2 && longName.StartsWith(text, StringComparison.Ordinal);
        return isShort || isLong ? [longName, .. letters.Select(letter => $"-{letter}")] : [];
    }

    private static bool IsContainerRemoval(string text) =>
        text is "rm" or "rmi" or "rmp" or "stop" or "stopp" or "kill" or "delete" or "del" or "remove" or "prune";

    private static string[] ListContainerSynonyms(string text) => text switch
    {
        "down" => ["stop", "rm"],
        "remove" or "reset" => ["rm"],
        _ => [],
    };

    private static IEnumerable<string> ListKubeSynonyms(AnalyzedCommand command, string[] texts)
    {
        var verb = command.Subcommand.Verb?.Text;
        if (command.Program == "helm" && verb is "del" or "un" or "delete" or "uninstall")
            return ["uninstall", "delete", .. texts.SelectMany(ListKubeWordSynonyms)];
        var scalesToZero = verb is "patch" && texts.Any(ZeroReplicasRegex.IsMatch);
        return texts.SelectMany(ListKubeWordSynonyms).Concat(scalesToZero ? ["--replicas=0"] : []);
    }

    private static string[] ListKubeWordSynonyms(string text) => text.Split('=', 2) switch
    {
        [var option and ("--force" or "--prune"), "1" or "t" or "T" or "true" or "True" or "TRUE"] => [option],
        ["--namespace" or "-n" or "--context" or "--kube-context", var value] => [value],
        [['-', 'n', _, ..] attached] => [attached[2..]],
        ["ns" or "namespace" or "namespaces"] => ["ns", "namespace", "namespaces"],
        _ => [],
    };

    private static bool RemovesWhatItFinds(AnalyzedCommand find) => NestedCommandFinder.ParseFindExecCommands(find.Arguments)
        .Any(words => words is [var program, .., { Text: "{}" }] && NestedCommandFinder.GetProgramName(program.Text) is "rm" or "unlink");

    private static ShellWord[] ToWords(string text) => [.. text.Split(' ').Select(word => new ShellWord(word))];

    private static BoundedRegex ZeroReplicasRegex => field ??= new("""\breplicas"?\s*(,\s*"value"\s*)?:\s*0\b""", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"( --scale[ =]| scale( \S+)* )[\w.-]+=[-+]?0+( |$)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex ZeroScaleRegex();
}
