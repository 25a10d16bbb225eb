using System.Collections.Frozen;

namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>A command line of OpenTofu or Terraform.</summary>
/// <param name="Directory">The value of <c>-chdir</c>, or null.</param>
/// <param name="Verb">The subcommand, such as <c>plan</c> or <c>state list</c>.</param>
/// <param name="Options">Each as one word: <c>-name</c> or <c>-name=value</c>.</param>
public sealed record TerraformCommand(string Program, string? Directory, string Verb, ImmutableArray<string> Options, ImmutableArray<string> Operands)
{
    private static readonly FrozenSet<string> ValueOptions = ToSet("""
        -backend-config -backup -backup-out -config -exclude -exclude-file -filter -from-module -generate-config-out -id -lock-timeout -lockfile -out
        -parallelism -plan -plugin-dir -replace -state -state-out -target -target-file -test-directory -type -var -var-file -workspace
        """);

    private static readonly FrozenSet<string> Reads =
        ToSet("graph output plan providers show state_list state_pull state_show workspace_list workspace_select");

    private static readonly FrozenSet<string> Changes = ToSet("""
        apply destroy force-unlock import refresh state_mv state_push state_replace-provider state_rm taint untaint workspace_delete workspace_new
        """);

    /// <summary>Whether the command plans, and then applies that plan.</summary>
    public bool IsApply => Verb is "apply" or "destroy";

    /// <summary>Whether the read login is enough.</summary>
    public bool IsRead => Reads.Contains(Verb) && !CreatesMissingWorkspace;

    public bool CreatesMissingWorkspace => Verb == "workspace select" && IsSet("-or-create");

    public static bool IsProgram(string name) => name is "tofu" or "terraform";

    /// <summary>Returns null if the words are not a call of a subcommand.</summary>
    public static TerraformCommand? Parse(IReadOnlyList<string> words)
    {
        if (words.Count == 0 || !IsProgram(words[0]))
            return null;
        var rest = new Queue<string>(words.Skip(1));
        string? directory = null;
        if (rest.TryPeek(out var first) && first.StartsWith("-chdir=", StringComparison.Ordinal))
            directory = GetValue(rest.Dequeue());
        if (!rest.TryDequeue(out var verb) || verb.StartsWith('-'))
            return null;
        if (verb is "state" or "workspace" or "providers" && rest.TryPeek(out var second) && !second.StartsWith('-'))
            verb += " " + rest.Dequeue();

        var options = ImmutableArray.CreateBuilder<string>();
        while (rest.TryPeek(out var word) && word is ['-', _, ..])
        {
            rest.Dequeue();
            if (word == "--")
                break;
            var option = word.StartsWith("--", StringComparison.Ordinal) ? word[1..] : word;
            options.Add(ValueOptions.Contains(option) && rest.TryDequeue(out var value) ? $"{option}={value}" : option);
        }

        return new(words[0], directory, verb, options.ToImmutable(), [.. rest]);
    }

    public static string GetName(string option) => option.Split('=', 2)[0];

    public static string GetValue(string option) => option.Split('=', 2).ElementAtOrDefault(1) ?? "";

    /// <summary>Returns the value of the last option with this name, or null.</summary>
    public string? Find(string name) => Options.LastOrDefault(option => GetName(option) == name) is { } found ? GetValue(found) : null;

    public bool IsSet(string name) => Find(name) is "" or "1" or "t" or "T" or "true" or "True" or "TRUE";

    public TerraformCommand With(params string[] options) => this with { Options = Options.AddRange(options) };

    public TerraformCommand Without(params string[] names) => this with { Options = Options.RemoveAll(option => names.Contains(GetName(option))) };

    public ImmutableArray<string> ToWords()
    {
        string[] directory = Directory is null ? [] : [$"-chdir={Directory}"];
        return [Program, .. directory, .. Verb.Split(' '), .. Options, .. Operands];
    }

    /// <summary>Returns why the built-in step cannot run the command as its author wrote it, or null.</summary>
    public string? FindProblem()
    {
        if (!Reads.Contains(Verb) && !Changes.Contains(Verb))
            return $"Cavra cannot run `{Program} {Verb}` on a worker.";
        if (Directory is ['/' or '~', ..])
            return "-chdir must be a relative path.";
        var local = Options.Select(GetName).FirstOrDefault(name => name is "-out" or "-state" or "-state-out" or "-generate-config-out" or "-plan");
        if (local is not null)
            return $"{local} names a file that would stay on the worker. Leave it out.";
        if ((IsApply || Verb is "plan" or "show") && !Operands.IsEmpty)
            return $"`{Program} {Verb}` takes no plan file or other operand here, because the plan never leaves the worker.";
        return IsApply && IsSet("-json") ? "Approvers read the plan as text, so an apply cannot have -json." : null;
    }

    private static FrozenSet<string> ToSet(string words) =>
        words.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(word => word.Replace('_', ' ')).ToFrozenSet(StringComparer.Ordinal);
}
