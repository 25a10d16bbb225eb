using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// What a command tells its program to do, and with what: <c>delete</c> and <c>pod web-1</c> in <c>kubectl -n shop delete pod web-1</c>.
/// </summary>
/// <param name="Verb">The subcommand. Null when there is none, or when the program may do more than the subcommand says.</param>
/// <param name="Operands">The words behind it that are no options.</param>
internal sealed record Subcommand(ShellWord? Verb, IReadOnlyList<ShellWord> Operands)
{
    private static readonly string[] Kubernetes =
        ["-n", "--namespace", "--context", "--cluster", "--kubeconfig", "--request-timeout", "-v", "--v"];

    private static readonly string[] Redis =
        ["-h", "-p", "-s", "-a", "-u", "-n", "-r", "-i", "-t", "--user", "--pass", "--sni", "--cacert", "--cacertdir", "--cert", "--key"];

    // Options that take the next word, as far as they may stand before a subcommand. One that says which machine or configuration is changed, such as
    // systemctl -H, is left out: its value then counts as the subcommand, which no allow-list has.
    private static readonly FrozenDictionary<string, string[]> ValueOptions = new Dictionary<string, string[]>(StringComparer.Ordinal)
    {
        ["kubectl"] = Kubernetes,
        ["oc"] = Kubernetes,
        ["helm"] = ["-n", "--namespace", "--kube-context", "--kubeconfig"],
        ["redis-cli"] = Redis,
        ["apt"] = ["-t", "--target-release"],
        ["apt-get"] = ["-t", "--target-release"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Whether the program's options before a subcommand are known.</summary>
    public static bool Knows(string program) => program is "curl" or "nginx" or "shutdown" || ValueOptions.ContainsKey(program);

    /// <summary>Whether a word could be the name of a subcommand, and so may stand in an entry of the allow-list as it is.</summary>
    public static bool IsNameOfOne(string word) =>
        word.Length is > 0 and <= 40 && char.IsAsciiLetter(word[0]) && word.All(c => char.IsAsciiLetterOrDigit(c) || c == '-');

    /// <summary>Takes the arguments of a program apart.</summary>
    public static Subcommand Of(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "curl" => CurlRequest.SubcommandOf(arguments),
        "nginx" => OfNginx(arguments),
        "shutdown" => new Subcommand(Restart.Fit(arguments, out _) == ReadingFit.Reads ? new ShellWord("reboot") : null, []),
        // Redis reads the names of its commands in any case.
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

    /// <summary>The signal of <c>nginx -s reload</c>. With <c>-g</c> it would load what the command says.</summary>
    private static Subcommand OfNginx(IReadOnlyList<ShellWord> arguments) =>
        NginxSignal.Fit(arguments, out var read) == ReadingFit.Reads ? new Subcommand(read.Values("s").Single(), []) : new Subcommand(null, []);

    private static readonly ReadingCommand Restart = new("r --reboot", ",*,* ...", Requires: "r --reboot");

    private static readonly ReadingCommand NginxSignal = new("q =cps", "", Requires: "s", Code: read => read.Values("s").Count() == 1);
}
