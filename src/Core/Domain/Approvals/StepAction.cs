namespace Cavra.Actors.Domain.Approvals;

/// <summary>One thing that a step does, as a verb and its object.</summary>
/// <param name="Noun">What several objects of this verb are called, such as <c>files</c>.</param>
internal sealed record StepAction(string Verb, string Subject, string Noun)
{
    public const string Services = "services";
    public const string Commands = "commands";

    private const int MaxQuotedLength = 60;

    /// <summary>Names a command that Cavra cannot describe. A long one is shortened between words, so that no name or number changes.</summary>
    public static StepAction Quote(string command)
    {
        var line = string.Join(' ', command.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (line.Length > MaxQuotedLength)
            line = line[..(line.LastIndexOf(' ', MaxQuotedLength) + 1)] + "…";
        return new("run", $"“{line}”", Commands);
    }
}
