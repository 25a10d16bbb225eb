using static Cavra.Actors.Redaction.RedactorTestHelper;

namespace Cavra.Actors.Redaction;

/// <summary>Tests that tokens are told from names, in output and in commands, however the output is split.</summary>
public sealed class TokenRuleTests
{
    private const string Hex = "3f786850e387550fdab836ed7e6dc881de23001b";
    private const string Mixed = "q7Rk2LmZp9XvB4nTc8Wd";

    [Theory]
    [InlineData("origin\thttps://{0}@git.example.org/app.git (fetch)", Hex)]
    [InlineData("\turl = https://{0}@github.com/shop/app", Mixed)]
    [InlineData("git clone https://{0}@github.com/shop/app", Hex + ":x-oauth-basic")]
    [InlineData("git clone 'https://{0}@github.com/shop/app'", Hex + ":")]
    [InlineData("pip install git+https://{0}@dev.azure.com/shop/_git/app", "mzxw6ytboi4dqnrtgq2tmnzyhfqwey3emvtgo2djnjvwy3lon5yq")]
    [InlineData("git push http://{0}@git.example.org:3000/app", "6f1c2a9e-52b7-4d0c-9a3e-7b1f0c4d8e2a")]
    [InlineData("git fetch https://{0}@gitlab.example.org/app", "x9-Kq2_Zr7LmP4vTb8Nw")]
    [InlineData("git fetch https://{0}@git.example.org/app", Hex + Hex + Hex + Hex)]
    [InlineData("echo backup_{0}", "ghp_" + Mixed + Mixed)]
    [InlineData("echo x{0}", "xoxb-2048-" + Mixed)]
    [InlineData(@"printf 'a\n{0}'", "xoxb-made-up-for-tests")]
    [InlineData("echo {0}", "xapp-1-A0123-4567-" + Hex)]
    public void Token_IsMaskedAndRefused(string format, string token)
    {
        var text = format.Replace("{0}", token, StringComparison.Ordinal);
        using var redactor = CreateRedactor();

        foreach (var size in new[] { 1, 7, text.Length })
            RedactInChunks(redactor, text, GetSplitOffsets(size, text.Length)).ShouldBe(format.Replace("{0}", "***", StringComparison.Ordinal));
        CommandSecretFinding.FindFirstSecret(text, RedactionRules.BuiltIn).ShouldNotBeNull();
    }

    [Theory]
    [InlineData("git clone https://deploy@git.example.org/app.git")]
    [InlineData("git clone https://ContosoEngineeringTeam2024@dev.azure.com/contoso/_git/app")]
    [InlineData("git clone https://svc-k8s-prod01-deploy2@git.example.org/app.git")]
    [InlineData("git clone https://maria.gonzalez1987%40example.org@git.example.org/app.git")]
    [InlineData("git clone https://christopherjohnson1984@bitbucket.org/shop/app.git")]
    [InlineData("git clone https://$GIT_TOKEN@git.example.org/app.git")]
    [InlineData("git clone ssh://5f1a2b3c4d5e6f708192a3b4@app.example.org/app.git")]
    [InlineData($"curl http://{Hex}:8080/health https://{Hex}.example.org/users/ann@example.org")]
    [InlineData($"pip install git+https://github.com/shop/app@{Hex}")]
    [InlineData("systemctl status edxapp-lms-worker xapp-status-applet")]
    [InlineData("kubectl logs edxapp-1-lms-worker-7d9f8b6c5d-x2x4z")]
    [InlineData("ls disk_test_performancebaseline network_live_migrationcontroller")]
    [InlineData("docker logs mirror-pypi-cache-production-europe-west")]
    [InlineData("echo EURASIAPACIFICREGIONEAST")]
    public void Name_IsShownAndAccepted(string text)
    {
        using var redactor = CreateRedactor();

        RedactInChunks(redactor, text, GetSplitOffsets(3, text.Length)).ShouldBe(text);
        CommandSecretFinding.FindFirstSecret(text, RedactionRules.BuiltIn).ShouldBeNull();
    }

    [Fact]
    public void SecretVariable_IsMaskedByItsName()
    {
        const string Listing = "MODE=fast\nRELAY=a b=c\nOLD_RELAY=shown\0RELAY=d\0export RELAY='e'\nRELAY=\n";
        using var redactor = CreateRedactor();
        redactor.AddSecretVariable("RELAY");

        foreach (var size in new[] { 1, 4, Listing.Length })
        {
            RedactInChunks(redactor, Listing, GetSplitOffsets(size, Listing.Length))
                .ShouldBe("MODE=fast\nRELAY=***\nOLD_RELAY=shown\0RELAY=***\0export RELAY=***\nRELAY=\n");
        }
    }
}
