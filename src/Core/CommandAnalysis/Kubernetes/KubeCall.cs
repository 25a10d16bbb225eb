using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>An option of a <see cref="KubeCall"/>.</summary>
/// <param name="Value">The value, or null for a flag.</param>
/// <param name="Start">Where the option starts in the line.</param>
/// <param name="Last">The word that ends the option, which is its own if the value is attached.</param>
public sealed record KubeOption(string Name, string? Value, int Start, TypedWord Last);

/// <summary>A typed call of kubectl, oc or helm. It finds files, waits and prompts, and never proves that a call is harmless.</summary>
public sealed class KubeCall
{
    private static readonly FrozenSet<string> KubectlValueOptions = WordSet.FromText("""
        -n --namespace -f --filename -k --kustomize -o --output -l --selector -c --container -p --patch --patch-file --type --from --from-file
        --from-env-file --from-literal --cert --key --context --cluster --kubeconfig --timeout --request-timeout --replicas --image --to-revision
        --field-selector --field-manager --grace-period --subresource --for --docker-server --docker-username --docker-password --docker-email
        """);

    private static readonly FrozenSet<string> HelmValueOptions = WordSet.FromText("""
        -n --namespace -f --values --set --set-string --set-file --set-json --set-literal --version --repo --timeout --description --history-max
        -o --output --kube-context --kubeconfig --username --password --ca-file --cert-file --key-file --keyring --post-renderer
        --post-renderer-args -l --labels --name-template --kube-version -a --api-versions -s --show-only --revision --max
        """);

    private KubeCall(TypedCall call)
    {
        Call = call;
        for (var index = 1; index < call.Words.Count; index++)
        {
            var word = call.Words[index];
            if (word is { Text: "--", IsLiteral: true })
            {
                Command.AddRange(call.Words.Skip(index + 1));
                break;
            }

            if (word.Text is not ['-', _, ..])
                Operands.Add(word);
            else if (TakesValue(word.Text) && index + 1 < call.Words.Count)
                Options.Add(new(word.Text, call.Words[++index].Text, word.Start, call.Words[index]));
            else
                Options.Add(ReadOneWord(word));
        }
    }

    public TypedCall Call { get; }

    public bool IsHelm => Call.Program == "helm";

    /// <summary>The verb and the other words that are no options.</summary>
    public List<TypedWord> Operands { get; } = [];

    public List<KubeOption> Options { get; } = [];

    /// <summary>The words after <c>--</c>.</summary>
    public List<TypedWord> Command { get; } = [];

    public string[] Texts => [.. Operands.Select(word => word.Text)];

    public string Verb => Operands is [{ IsLiteral: true } verb, ..] ? verb.Text : "";

    public string? Namespace => FindValue("-n", "--namespace");

    public bool IsLiteral => Call.Words.All(word => word.IsLiteral);

    public static bool IsClient(string program) => program is "kubectl" or "oc" or "helm";

    public static List<KubeCall> FindAll(TypedLine line) => [.. line.Calls.Where(call => IsClient(call.Program)).Select(call => new KubeCall(call))];

    /// <summary>Creates a call whose words have no position in a line.</summary>
    public static KubeCall FromWords(IEnumerable<string> words) =>
        new(new TypedCall([.. words.Select(word => new TypedWord(word, IsLiteral: true, 0, 0))], SudoUser: null, HasInput: false));

    /// <summary>Returns the call if the text consists of it alone, in plain words.</summary>
    public static KubeCall? ParsePlain(string text) => PlainCommandParser.Parse(text) is not null && FindAll(new(text)) is [var only] ? only : null;

    public bool Has(params string[] names) => Options.Exists(option => names.Contains(option.Name) && option.Value != "false");

    public string? FindValue(params string[] names) => Options.FindLast(option => names.Contains(option.Name))?.Value;

    private KubeOption ReadOneWord(TypedWord word)
    {
        if (word.Text.Split('=', 2) is [var name, var value] && (name is ['-', '-', ..] or { Length: 2 }))
            return new(name, value, word.Start, word);
        var isAttached = word.Text is ['-', not '-', _, ..] && TakesValue(word.Text[..2]);
        return isAttached ? new(word.Text[..2], word.Text[2..], word.Start, word) : new(word.Text, null, word.Start, word);
    }

    private bool TakesValue(string name) =>
        (IsHelm ? HelmValueOptions : KubectlValueOptions).Contains(name) && !(Verb == "logs" && name is "-f" or "-p");
}
