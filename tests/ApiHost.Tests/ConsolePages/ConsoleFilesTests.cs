using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.ConsolePages;

/// <summary>Tests how the console's pages and static files are served.</summary>
[Collection(ApiCollection.Name)]
public sealed class ConsoleFilesTests(ApiFixture fixture)
{
    [Fact]
    public void AFolder_IsReadIntoMemory_HashedNamesAreKeptForGood()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-console-").FullName;
        Directory.CreateDirectory(Path.Combine(folder, "assets"));
        File.WriteAllText(Path.Combine(folder, "index.html"), "<!doctype html>");
        File.WriteAllText(Path.Combine(folder, "assets", "index-Ab_d-f12.js"), "1");
        File.WriteAllText(Path.Combine(folder, "assets", "secret.key"), "no type of the console's");
        var files = ConsoleAssetStore.Load(folder);
        files.IndexPage!.HasHashedName.ShouldBeFalse();
        files.FindByPath("assets/index-Ab_d-f12.js")!.HasHashedName.ShouldBeTrue();
        files.FindByPath("assets/secret.key").ShouldBeNull();
        files.FindByPath("assets/../index.html").ShouldBeNull();
        Directory.Delete(folder, recursive: true);
        ConsoleAssetStore.Load(folder).IndexPage.ShouldBeNull();
    }

    [Fact]
    public async Task APage_IsTheConsole_OrSaysThatItIsNotBuilt_AndTheApiIsThereEitherWay()
    {
        var anybody = fixture.Host.Client(null);
        foreach (var page in new[] { "/", "/executions/17?step=2", "/approvals" })
        {
            var answer = await anybody.Get(page);
            if (ConsoleAssetStore.Load(ConsoleAssetStore.DefaultFolder).IndexPage is null)
            {
                (answer.Status, answer.Type).ShouldBe((503, "text/plain"));
                answer.Text.ShouldContain("The console is not built");
                continue;
            }

            (answer.Status, answer.Type).ShouldBe((200, "text/html"));
            answer.Headers["Content-Security-Policy"].ShouldBe(WebConsoleMiddleware.ContentSecurityPolicy);
            answer.Headers["Cache-Control"].ShouldBe("no-cache");
        }

        (await anybody.Get("/no-such-page")).ShouldBeProblem(404, "not_found");
        (await anybody.Get("/assets/no-such-file.js")).ShouldBeProblem(404, "not_found");
        (await anybody.Post("/executions", null)).Status.ShouldBe(404);
    }
}
