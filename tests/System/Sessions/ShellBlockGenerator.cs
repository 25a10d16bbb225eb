using Cavra.Actors.Wire;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Generates sequences of code blocks that change shell state and print what they find.</summary>
internal sealed class ShellBlockGenerator(Random random)
{
    private static readonly string[] Names = ["a", "b", "REGION", "API_TOKEN"];

    private static readonly string[] Values =
    [
        "", "plain", "two  words", "it's", "\"quoted\"", "$(id) `id` $HOME", "back\\slash\\n", "line\nexport b='x'\n", "*", "-n", "tab\there", "größe ✓",
        "a,b:c", "'\\''", "#!;&|",
    ];

    internal List<(string Shell, string Script)> GenerateBlocks(int count)
    {
        List<(string, string)> blocks = [("bash", $"{string.Join("; ", Names.Select(name => $"{name}=start"))}\nn=0; list=(first)\nroot=$PWD")];
        while (blocks.Count < count)
        {
            var isBash = random.Next(3) > 0;
            var lines = Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
                random.Next(3) == 0 ? GenerateProbe(isBash) : isBash && random.Next(3) == 0 ? GenerateBashChange() : GeneratePosixChange());
            blocks.Add((isBash ? "bash" : "sh", string.Join('\n', lines)));
        }

        blocks.Add(("bash", string.Join('\n', [.. Names.SelectMany(ListVariableProbes), .. OtherProbes, ArrayProbe])));
        return blocks;
    }

    private static string ArrayProbe => """printf '%s|' "${#list[@]}" "${list[@]}" | cksum""";

    private static string[] OtherProbes => ["""echo "dir ${PWD#"$root"} n $n";""", "umask;", """words=x,y; printf '%s|' $words; echo"""];

    // Checksums compare the real values of secrets, which the output would mask.
    private static string[] ListVariableProbes(string name) =>
        [$$"""printf %s "${{{name}}-not set}" | cksum""", $$"""{ printenv {{name}} || echo not exported; } | cksum"""];

    private string GenerateProbe(bool isBash) =>
        Pick([.. ListVariableProbes(Pick(Names)), .. OtherProbes, "pwd -P | sed 's,.*/work,,'", .. isBash ? new[] { ArrayProbe } : []]);

    private string GeneratePosixChange()
    {
        var (name, other, value) = (Pick(Names), Pick(Names), ShellQuoting.QuoteAlways(Pick(Values)));
        return Pick(
        [
            $"{name}={value}", $"export {name}={value}", $"export {name}", $"unset {name}", $"{name}=\"${{{other}-}}\"{value}",
            $"export {name}=\"x-${{{other}-}}\"", $"{name}=$(printf %s {value} | tr a-m n-z)", $": \"${{{name}:=default}}\"",
            $"for {name} in one {value}; do :; done", $"if [ \"$n\" -gt 1 ]; then {name}={value}; fi", $"({name}=subshell; cd /)",
            $"{name}=prefix true", $"IFS= read -r {name} <<END\nread $n\nEND", "n=$((n + 1))", ": $((n += 2))",
            "mkdir -p \"dir $n\" && cd \"dir $n\"", "cd \"$root\"", "cd \"$root\"; mkdir -p back; cd back; cd - >/dev/null", "umask 027", "umask 077",
            "IFS=,", "unset IFS", $"trap 'true' EXIT; {name}={value}", $"set -a; {name}=all; set +a", $"export $(echo {name}=computed)",
            $"exec 8>/dev/null; {name}=descriptor",
        ]);
    }

    private string GenerateBashChange()
    {
        var name = Pick(Names);
        var text = Pick(Values);
        var value = ShellQuoting.QuoteAlways(text);
        // An array that contains the value of API_TOKEN holds a secret, which Cavra refuses to carry.
        var element = ShellQuoting.QuoteAlways(string.Concat(text.Reverse()));
        return Pick(
        [
            $"{name}+={value}", $"declare -x {name}={value}", $"export -n {name}", $"printf -v {name} %s {value}", $"list+=({element})",
            $"list=({element} second)", "mapfile -t list < <(seq 2)", "((++n))", $"[[ $n == 1 ]] || {name}=unequal", $"read -r {name} <<<\"$n\"",
        ]);
    }

    private string Pick(string[] choices) => choices[random.Next(choices.Length)];
}
