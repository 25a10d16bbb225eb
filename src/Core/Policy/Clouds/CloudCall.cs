using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Policy.Clouds;

/// <summary>A call of a cloud's program, split at its verb. What follows the verb are names and options, whatever they spell.</summary>
/// <param name="Groups">The words that lead to the verb, such as <c>sql instances</c>.</param>
/// <param name="Verb">The first word that is not a group, or null.</param>
/// <param name="Rest">The arguments after the verb.</param>
/// <param name="IsCertain">False if an unknown option or an unquoted variable comes before the verb, so that another word can be the verb.</param>
internal sealed record CloudCall(List<ShellWord> Groups, ShellWord? Verb, List<ShellWord> Rest, bool IsCertain)
{
    private static readonly string[] AwsValueOptions =
    [
        "--endpoint-url", "--output", "--query", "--profile", "--region", "--color", "--ca-bundle", "--cli-read-timeout", "--cli-connect-timeout",
        "--cli-binary-format", "--cli-error-format",
    ];

    private static readonly string[] AwsSwitches =
        ["--debug", "--no-verify-ssl", "--no-paginate", "--no-sign-request", "--no-cli-pager", "--no-cli-auto-prompt"];

    private static readonly FrozenSet<string> ValueOptions = WordSet.FromText("""
        --project --account --configuration --format --verbosity --billing-project --impersonate-service-account --region --zone --location
        --context --config --output --subscription --profile --query --endpoint --poll-interval --os-cloud --resource-group --name --selector
        """);

    private static readonly FrozenSet<string> Switches = WordSet.FromText("--quiet --debug --verbose --async --only-show-errors -q");

    public static CloudCall Parse(AnalyzedCommand command)
    {
        var words = command.Arguments;
        var groups = new List<ShellWord>();
        var isCertain = true;
        for (var index = 0; index < words.Count; index++)
        {
            var word = words[index];
            if (!IsOption(word) && !IsGroup(command, index, groups))
                return new(groups, word, [.. words.Skip(index + 1)], isCertain);

            isCertain &= !word.Splits;
            if (!IsOption(word))
            {
                groups.Add(word);
            }
            else if (!word.Dynamic && TakesValue(command.Program, word.Text))
            {
                index++;
                isCertain &= index >= words.Count || !words[index].Splits;
            }
            else
            {
                isCertain &= word.Text.Contains('=', StringComparison.Ordinal) || (!word.Dynamic && IsSwitch(command.Program, word.Text));
            }
        }

        return new(groups, Verb: null, [], isCertain);
    }

    public static bool IsOption(ShellWord word) => word.Text is ['-', _, ..];

    /// <summary>Returns whether the word is the option, or a start of it that a program could accept instead.</summary>
    public static bool Abbreviates(string word, string option) => word.Length > 2 && option.StartsWith(word, StringComparison.Ordinal);

    public static bool TakesValue(string program, string option) => program switch
    {
        "aws" => Array.Exists(AwsValueOptions, known => Abbreviates(option, known)),
        "gsutil" => option is "-o" or "-h" or "-u" or "-i",
        "az" when option is "-o" or "-g" or "-n" => true,
        "hcloud" when option is "-o" or "-l" => true,
        _ => ValueOptions.Contains(option),
    };

    private static bool IsSwitch(string program, string option) => program switch
    {
        "aws" => Array.Exists(AwsSwitches, known => Abbreviates(option, known)),
        "gsutil" => option is "-m" or "-q" or "-D",
        _ => Switches.Contains(option) || option.StartsWith("--no-", StringComparison.Ordinal),
    };

    private static bool IsGroup(AnalyzedCommand command, int index, List<ShellWord> groups)
    {
        var word = command.Arguments[index];
        if (word.Dynamic)
            return false;
        return command.Program switch
        {
            "aws" => groups.Count == 0,

            // Azure's names are the values of options, so the verb is the last word before those.
            "az" => groups.Count == 0 || (index + 1 < command.Arguments.Count && !IsOption(command.Arguments[index + 1])),
            "gcloud" or "hcloud" when groups.TrueForAll(group => group.Text is "alpha" or "beta" or "preview") => true,
            var program => CloudVocabulary.IsGroup(program, word.Text),
        };
    }
}
