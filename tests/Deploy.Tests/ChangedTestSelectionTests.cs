using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests which slow tests <c>./cavra test --changed</c> selects, in a repository with one feature.</summary>
public sealed class ChangedTestSelectionTests : IDisposable
{
    private const string Acceptance = "FullyQualifiedName~.OtherTests";

    private const string CreateRepository = """
        set -e
        mkdir -p repository/{.ci,src/Mail,tests} && cd repository
        printf '%s\n' '[mail]' 'sources = ^src/Mail/' 'tests = Smtp' >.ci/features.ini
        printf '%s\n' '# A comment' OtherTests >.ci/acceptance.txt
        echo sender >src/Mail/Sender.cs
        echo shared >src/Shared.cs
        echo 'public class SendTests(Smtp server);' >tests/SendTests.cs
        echo 'public class ReplyTests : SendTests;' >tests/ReplyTests.cs
        echo 'public class OtherTests;' >tests/OtherTests.cs
        echo 'public class Helper : OtherTests;' >tests/Helper.cs
        commit() { git add -A && git -c user.name=Test -c user.email=test@example.com commit -qm change; }
        git init -qb main && commit && git checkout -qb topic
        """;

    private static readonly string Selector = $"python3 '{DeployFiles.RepositoryRoot}/.ci/changed.py'";

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-changed-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("true", "none", "no slow tests")]
    [InlineData("echo >>src/Mail/Sender.cs", "FullyQualifiedName~.SendTests", "mail ... Sender.cs")]
    [InlineData("echo >src/Mail/New.cs", "FullyQualifiedName~.SendTests", "mail ... New.cs")]
    [InlineData("rm src/Mail/Sender.cs; commit", "FullyQualifiedName~.SendTests", "mail ... Sender.cs")]
    [InlineData("echo >>tests/SendTests.cs", "FullyQualifiedName~.ReplyTests|FullyQualifiedName~.SendTests", "SendTests.cs")]
    [InlineData("echo >>src/Mail/Sender.cs; echo >>src/Shared.cs", Acceptance + "|FullyQualifiedName~.SendTests", "acceptance ... Shared.cs")]
    [InlineData("git mv src/Shared.cs src/Mail; commit", Acceptance + "|FullyQualifiedName~.SendTests", "src/Shared.cs")]
    [InlineData("echo >>tests/Helper.cs", Acceptance, "left out")]
    [InlineData("echo >>tests/OtherTests.cs", Acceptance, "OtherTests.cs")]
    [InlineData("git branch -D main", Acceptance, "Git")]
    public async Task Selector_AfterChange_PrintsTheSelectionAndItsReason(string change, string selection, string reason)
    {
        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync($"{CreateRepository}\n{change}\n{Selector}");

        code.ShouldBe(0, output);
        output.ShouldEndWith($"\n{selection}\n");
        output.ShouldMention(reason);
    }

    [Theory]
    [InlineData("git mv src/Mail src/Post", "src/Mail")]
    [InlineData("git rm -q tests/SendTests.cs", "Smtp")]
    [InlineData("echo OtherTests.Renamed >.ci/acceptance.txt", "OtherTests.Renamed")]
    public async Task Check_PatternMatchesNothing_NamesIt(string change, string pattern)
    {
        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync($"{CreateRepository}\n{change}\n{Selector} --check");

        code.ShouldBe(1, output);
        output.ShouldContain(pattern);
    }

    [Fact]
    public async Task FeatureTable_OfThisRepository_IsCurrent()
    {
        var (code, output) = await new IsolatedShell(_folder).RunCommandAsync($"cd '{DeployFiles.RepositoryRoot}' && {Selector} --check");

        code.ShouldBe(0, output);
    }
}
