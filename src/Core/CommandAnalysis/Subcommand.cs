using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// A command's subcommand and its operands, such as <c>delete</c> and <c>pod web-1</c> in <c>kubectl -n shop delete pod web-1</c>.
/// </summary>
/// <param name="Verb">The subcommand. Null if there is none, or if the program may do more than the subcommand indicates.</param>
/// <param name="Operands">The non-option arguments after the subcommand.</param>
internal sealed record Subcommand(ShellWord? Verb, IReadOnlyList<ShellWord> Operands)
{
    private static readonly string[] Kubernetes =
        ["-n", "--namespace", "--context", "--cluster", "--kubeconfig", "--request-timeout", "-v", "--v"];

    private static readonly string[] Redis =
        ["-h", "-p", "-s", "-a", "-u", "-n", "-r", "-i", "-t", "--user", "--pass", "--sni", "--cacert", "--cacertdir", "--cert", "--key"];

    // Options that take the next word as a value and may precede a subcommand. Options that select another machine or configuration, such
    // as `systemctl -H`, are deliberately omitted. Their value is then parsed as the subcommand, which matches no allow list entry.
    private static readonly FrozenDictionary<string, string[]> ValueOptions = new Dictionary<string, string[]>(StringComparer.Ordinal)
    {
        ["kubectl"] = Kubernetes,
        ["oc"] = Kubernetes,
        ["helm"] = ["-n", "--namespace", "--kube-context", "--kubeconfig"],
        ["redis-cli"] = Redis,
        ["apt"] = ["-t", "--target-release"],
        ["apt-get"] = ["-t", "--target-release"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns whether the options that may precede this program's subcommand are known.</summary>
    public static bool Knows(string program) => program is "curl" or "nginx" or "shutdown" || ValueOptions.ContainsKey(program);

    /// <summary>Returns whether a word is a plausible subcommand name that can be written unquoted in an allow list entry.</summary>
    public static bool IsNameOfOne(string word) =>
        word.Length is > 0 and <= 40 && char.IsAsciiLetter(word[0]) && word.All(c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>Extracts the subcommand and its operands from a program's arguments.</summary>
    public static Subcommand Of(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "curl" => CurlRequest.SubcommandOf(arguments),
        "nginx" => OfNginx(arguments),
        "shutdown" => new Subcommand(Restart.Fit(arguments, out _) == ReadingFit.Reads ? new ShellWord("reboot") : null, []),
        // Redis command names are case-insensitive.
        "redis-cli" when OfWords(program, arguments) is { Verb: { Dynamic: false } verb } found =>
            found with { Verb = verb with { Text = verb.Text.ToLowerInvariant() } },
        _ => OfWords(program, arguments),
    };

    private static Subcommand OfWords(string program, IReadOnlyList<ShellWord> arguments)
    {
        var withValue = ValueOptions.GetValueOrDefault(program, []);
        var words = new List<ShellWord>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic || !word.Text.StartsWith('-'))
                words.Add(word);
            else if (words.Count == 0 && withValue.Contains(word.Text))
                i++;
        }

        return words.Count == 0 ? new Subcommand(null, []) : new Subcommand(words[0], words[1..]);
    }

    /// <summary>
    /// Uses the signal in <c>nginx -s reload</c> as the subcommand. <c>-g</c> is not accepted because it loads configuration from the
    /// command line.
    /// </summary>
    private static Subcommand OfNginx(IReadOnlyList<ShellWord> arguments) =>
        NginxSignal.Fit(arguments, out var read) == ReadingFit.Reads ? new Subcommand(read.Values("s").Single(), []) : new Subcommand(null, []);

    private static readonly ReadingCommand Restart = new("r --reboot", ",*,* ...", Requires: "r --reboot");

    private static readonly ReadingCommand NginxSignal = new("q =cps", "", Requires: "s", Code: read => read.Values("s").Count() == 1);
}
