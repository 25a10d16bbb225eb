using Cavra.Actors.ApiHost.Http.ConsolePages;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.ConsolePages;

/// <summary>Tests how the console's pages and static files are served.</summary>
[Collection(ApiCollection.Name)]
public sealed class ConsoleAssetTests(ApiFixture fixture)
{
    [Fact]
    public void Load_AssetFolder_LoadsKnownFileTypesAndDetectsHashedNames()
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
    public async Task GetPage_ConsoleRoute_ServesConsoleOr503IfNotBuilt()
    {
        var anonymous = fixture.Host.CreateClient(null);
        foreach (var page in new[] { "/", "/executions/17?step=2", "/approvals" })
        {
            var response = await anonymous.GetAsync(page);
            if (ConsoleAssetStore.Load(ConsoleAssetStore.DefaultFolder).IndexPage is null)
            {
                (response.Status, response.Type).ShouldBe((503, "text/plain"));
                response.Text.ShouldContain("The console is not built");
                continue;
            }

            (response.Status, response.Type).ShouldBe((200, "text/html"));
            response.Headers["Content-Security-Policy"].ShouldBe(WebConsoleMiddleware.ContentSecurityPolicy);
            response.Headers["Cache-Control"].ShouldBe("no-cache");
        }

        (await anonymous.GetAsync("/no-such-page")).ShouldBeProblem(404, "not_found");
        (await anonymous.GetAsync("/assets/no-such-file.js")).ShouldBeProblem(404, "not_found");
        (await anonymous.PostAsync("/executions", null)).Status.ShouldBe(404);
    }
}
