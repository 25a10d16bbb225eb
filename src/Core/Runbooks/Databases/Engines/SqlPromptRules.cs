namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>The behavior of an engine's own client and session that <c>cavra sql</c> and <c>cavra shell</c> reproduce.</summary>
public class SqlPromptRules
{
    /// <summary>Whether an error discards the other statements of its transaction.</summary>
    public virtual bool ErrorsAbortTransaction => true;

    /// <summary>Whether the client replaces <c>:name</c> with the value from <c>\set</c>.</summary>
    public virtual bool HasClientVariables => false;

    /// <summary>Whether <c>@name</c> is a variable of the connection.</summary>
    public virtual bool HasSessionVariables => false;

    /// <summary>Returns the text with a semicolon for each other delimiter, or null while such a delimiter is in effect.</summary>
    public virtual string? ApplyDelimiters(string text) => text;

    /// <summary>Splits a script around the statements that need a separate step.</summary>
    public virtual IReadOnlyList<string> SplitIntoSteps(string text) => [text];

    public virtual bool CanShareTransaction(IReadOnlyList<string> statements) => true;

    /// <summary>Returns the statements that replace a <c>BEGIN</c> with options, or null for any other statement.</summary>
    public virtual IReadOnlyList<string>? SplitBegin(string[] words) => null;

    /// <summary>Returns whether <c>RESET</c> with this name forgets a setting of the prompt.</summary>
    public virtual bool CanReset(string name) => name == "all";

    /// <summary>Returns the key under which a prompt remembers a setting, or null. A later setting with the same key replaces it.</summary>
    /// <param name="uniqueKey">A key that no other setting has.</param>
    public virtual string? FindSettingKey(ImmutableArray<string> words, string uniqueKey) => null;
}
