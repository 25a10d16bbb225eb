using System.Security.Cryptography;

namespace Cavra.Actors.Redaction;

/// <summary>Tests the masking of values that a step reads while it runs.</summary>
public sealed class ObservedValueTests
{
    [Theory]
    [InlineData("SALT", "planted-1", "a planted-1 cGxhbnRlZC0x", "a *** ***")]
    [InlineData("a", "say \"<hi>\"", """{"a":"say \"\u003chi\u003e\""}""", """{"a":"***"}""")]
    [InlineData("a", "first-line\nsecond-line\n", "  second-line", "  ***")]
    [InlineData("config", """{"auths":{"a":{"password":"planted-1"}}}""", "planted-1", "***")]
    [InlineData("PIN", "123", "123 PIN=123 MTIz", "123 *** ***")]
    [InlineData("username", "postgres", "statefulset/postgres scaled; username: postgres", "statefulset/postgres scaled; ***")]
    [InlineData("password", "postgres", "is postgres", "is ***")]
    [InlineData("empty", "", "empty= x", "empty= x")]
    public void MaskText_ObservedValue_MasksItsCommonFormsButNotOrdinaryWords(string name, string value, string text, string expected)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);

        redactor.AddObservedValue(name, Encoding.UTF8.GetBytes(value));

        redactor.MaskText(text).ShouldBe(expected);
    }

    [Fact]
    public void AddObservedValue_ManyValues_MasksAllUntilTheyAreForgotten()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.RegisterSecret("cred-db", "registered-1"u8);
        foreach (var number in Enumerable.Range(1000, 1000))
            redactor.AddObservedValue("a", Encoding.UTF8.GetBytes($"planted-{number}"));

        redactor.MaskText("planted-1000 planted-1999 registered-1").ShouldBe("*** *** ***");
        redactor.Counts.ShouldBe([new("value:cred-db", 1), new("value:kubernetes-secret", 2)]);
        redactor.ForgetObservedValues();
        redactor.MaskText("planted-1000 registered-1").ShouldBe("planted-1000 ***");
    }

    [Fact]
    public void AddObservedValue_MoreThanFits_MasksEverything()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        using var stream = redactor.OpenStream();
        stream.Append("before\n"u8).ToArray().ShouldBe("before\n"u8.ToArray());

        redactor.AddObservedValue("a", RandomNumberGenerator.GetBytes(3 * 1024 * 1024));

        stream.Append("after\n"u8).ToArray().ShouldBe("***"u8.ToArray());
        stream.FirstFoundCredentialId.ShouldNotBeNull();
    }
}
