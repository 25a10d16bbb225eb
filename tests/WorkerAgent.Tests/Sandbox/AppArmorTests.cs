using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests the AppArmor profiles. The tests parse the profiles but never load them into the kernel.</summary>
[Trait("Tier", "Slow")]
public sealed class AppArmorTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    /// <summary><c>apparmor_parser</c> before version 4 fails on the <c>userns</c> rule.</summary>
    [Theory]
    [InlineData("! grep -q userns", false)]
    [InlineData("grep -q userns", true)]
    public void Text_IsWhatTheMachinesParserReads(string parser, bool namesNamespaces)
    {
        var program = Script(parser);

        AppArmorProfileManager.BuildProfileText(program).Contains("  userns,\n", StringComparison.Ordinal).ShouldBe(namesNamespaces);
    }

    [ParserFact]
    public void Text_ParsesWithTheParserOfThisMachine() =>
        AppArmorProfileManager.CanParseProfile(AppArmorProfileManager.ParserPath!, AppArmorProfileManager.BuildProfileText()).ShouldBeTrue();

    /// <summary>
    /// On this kernel, an unknown AppArmor label makes the start fail. The failure proves that the launcher applied a label for the sandbox
    /// profile.
    /// </summary>
    [Theory]
    [InlineData("prod-critical")]
    [InlineData("prod-standard")]
    [InlineData("staging-standard")]
    [InlineData("dev-flex")]
    public async Task Bubblewrap_IsLabelled_ForEveryProfile(string profile)
    {
        var bubblewrap = MachineSandboxSupport.FindProgram("bwrap", null)!;
        var launcher = new BubblewrapSandboxLauncher(
            bubblewrap, sandbox.NewWorkFolder(), null, StepUser.CreateIfRoot(StepUser.DefaultId), appArmorProfile: "cavra_no_such_profile");

        var error = await Should.ThrowAsync<SandboxException>(() => launcher.StartSandboxAsync(sandbox.Request(profile, "true"), CancellationToken.None));

        error.Message.ShouldContain("identity or location");
    }

    [Fact]
    public void KernelThatKeepsNamespacesFromProgramsWithoutAProfile_IsNamed()
    {
        var setting = Path.Combine(sandbox.NewWorkFolder(), "restrict");
        File.WriteAllText(setting, "1\n");
        AppArmorProfileManager.GetUserNamespaceAdvice(setting).ShouldContain("--apparmor-profile | apparmor_parser -r");
        File.WriteAllText(setting, "0\n");
        AppArmorProfileManager.GetUserNamespaceAdvice(setting).ShouldBeEmpty();
        AppArmorProfileManager.GetUserNamespaceAdvice(setting + "-missing").ShouldBeEmpty();
    }

    [Theory]
    [InlineData("echo bubblewrap 0.6.2", "is bubblewrap 0.6.2, but 0.7 or newer is required")]
    [InlineData("echo something else", "is not bubblewrap")]
    [InlineData("exit 1", "is not bubblewrap")]
    [InlineData("echo bubblewrap 0.7.0", null)]
    [InlineData("echo bubblewrap 0.11.0", null)]
    public async Task OldBubblewrap_IsRefused_WithItsVersion(string script, string? problem)
    {
        var said = await BubblewrapVersionChecker.CheckVersionAsync(Script(script));

        if (problem is null)
            said.ShouldBeNull();
        else
            said!.ShouldContain(problem);
    }

    private string Script(string text)
    {
        var path = Path.Combine(sandbox.NewWorkFolder(), "program");
        // Write the file from another process. If this process had it open for writing, a concurrently forked child could inherit the
        // descriptor, and executing the file would fail.
        using var writer = Process.Start("/bin/sh", ["-c", "printf '#!/bin/sh\n%s\n' \"$1\" >\"$0\" && chmod 700 \"$0\"", path, text]);
        writer.WaitForExit();
        return path;
    }

    /// <summary>Marks a test that is skipped if <c>apparmor_parser</c> is not installed.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ParserFactAttribute : FactAttribute
    {
        public ParserFactAttribute() => Skip = AppArmorProfileManager.ParserPath is null ? "needs apparmor_parser (package apparmor)" : null;
    }
}
