using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// A command's subcommand and its operands, such as <c>delete</c> and <c>pod web-1</c> in <c>kubectl -n shop delete pod web-1</c>.
/// </summary>
/// <param name="Verb">The subcommand. Null if there is none, or if the program may do more than the subcommand indicates.</param>
/// <param name="Operands">The non-option arguments after the subcommand.</param>
internal sealed record Subcommand(ShellWord? Verb, IReadOnlyList<ShellWord> Operands)
{
    private static readonly string[] KubectlValueOptions =
        ["-n", "--namespace", "--context", "--cluster", "--kubeconfig", "--request-timeout", "-v", "--v"];

    private static readonly string[] RedisValueOptions =
        ["-h", "-p", "-s", "-a", "-u", "-n", "-r", "-i", "-t", "--user", "--pass", "--sni", "--cacert", "--cacertdir", "--cert", "--key"];

    // Options that take the next word as a value and may precede a subcommand. Options that select another machine or configuration, such
    // as `systemctl -H`, are deliberately omitted. Their value is then parsed as the subcommand, which matches no allow list entry.
    private static readonly FrozenDictionary<string, string[]> ValueOptions = new Dictionary<string, string[]>(StringComparer.Ordinal)
    {
        ["kubectl"] = KubectlValueOptions,
        ["oc"] = KubectlValueOptions,
        ["helm"] = ["-n", "--namespace", "--kube-context", "--kubeconfig"],
        ["redis-cli"] = RedisValueOptions,
        ["apt"] = ["-t", "--target-release"],
        ["apt-get"] = ["-t", "--target-release"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>A second name that covers only this form of the subcommand, or null. An allow list entry can use either name.</summary>
    public string? FormName { get; init; }

    /// <summary>Returns whether the options that may precede this program's subcommand are known.</summary>
    public static bool SupportsProgram(string program) => program is "curl" or "nginx" or "shutdown" || ValueOptions.ContainsKey(program);

    /// <summary>Returns whether a word is a plausible subcommand name that can be written unquoted in an allow list entry.</summary>
    public static bool IsValidSubcommandName(string word) =>
        word.Length is > 0 and <= 40 && char.IsAsciiLetter(word[0]) && word.All(c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>Extracts the subcommand and its operands from a program's arguments.</summary>
    public static Subcommand Parse(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "curl" => CurlRequestAnalyzer.ParseSubcommand(arguments),
        "nginx" => ParseNginxSignal(arguments),
        "shutdown" =>
            new Subcommand(RebootSyntax.MatchArguments(arguments, out _) == ReadOnlyMatchResult.ReadOnly ? new ShellWord("reboot") : null, []),
        "kubectl" or "oc" when KubectlArguments.IsCreateJobFromCronJob(arguments) =>
            ParseFromFirstOperand(program, arguments) with { FormName = KubectlArguments.CreateJobSubcommand },
        // Redis command names are case-insensitive.
        "redis-cli" when ParseFromFirstOperand(program, arguments) is { Verb: { Dynamic: false } verb } subcommand =>
            subcommand with { Verb = verb with { Text = verb.Text.ToLowerInvariant() } },
        _ => ParseFromFirstOperand(program, arguments),
    };

    private static Subcommand ParseFromFirstOperand(string program, IReadOnlyList<ShellWord> arguments)
    {
        var valueOptions = ValueOptions.GetValueOrDefault(program, []);
        var words = new List<ShellWord>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic || !word.Text.StartsWith('-'))
                words.Add(word);
            else if (words.Count == 0 && valueOptions.Contains(word.Text))
                i++;
        }

        return words.Count == 0 ? new Subcommand(null, []) : new Subcommand(words[0], words[1..]);
    }

    /// <summary>
    /// Uses the signal in <c>nginx -s reload</c> as the subcommand. <c>-g</c> is not accepted because it loads configuration from the
    /// command line.
    /// </summary>
    private static Subcommand ParseNginxSignal(IReadOnlyList<ShellWord> arguments) =>
        NginxSignalSyntax.MatchArguments(arguments, out var parsed) == ReadOnlyMatchResult.ReadOnly
            ? new Subcommand(parsed.GetOptionValues("s").Single(), [])
            : new Subcommand(null, []);

    private static readonly ReadOnlyCommandSyntax RebootSyntax = new("r --reboot", ",*,* ...", Requires: "r --reboot");

    private static readonly ReadOnlyCommandSyntax NginxSignalSyntax = new(
        "q =cps", "", Requires: "s", ExtraCheck: read => read.GetOptionValues("s").Count() == 1);
}
