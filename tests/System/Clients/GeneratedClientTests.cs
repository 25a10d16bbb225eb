using System.Diagnostics;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Npm;

namespace Cavra.Actors.SystemTests.Clients;

/// <summary>Runs programs that use clients generated from the committed OpenAPI document against a real server and worker.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class GeneratedClientTests(DefaultInstallationFixture fixture)
{
    [Fact]
    public async Task TypeScriptClient_GeneratedFromCommittedDocument_StartsAndFollowsRun()
    {
        var folder = await NpmPackageInstaller.InstallAsync("tests/System/Clients/TypeScript", "typescript-client");

        var output = await RunScriptAsync(folder, """
            node_modules/.bin/openapi-typescript "$CAVRA_HOME/src/Client/openapi.json" --output api.d.ts --empty-objects-unknown >&2
            node_modules/.bin/tsc follow-run.ts --strict --skipLibCheck --module nodenext --target es2022 >&2
            node follow-run.js
            """);

        output[0].ShouldBe("session.created");
        output.ShouldContain("execution.step.output");
        output[^1].ShouldBe("session.completed");
    }

    [Fact]
    public async Task DocumentedExample_CompiledAgainstNuGetPackage_StartsAndFollowsRun()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "builds a package and a program; set CAVRA_NIGHTLY=1");
        var page = await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, "docs/reference/http-api.md"));
        var folder = Directory.CreateTempSubdirectory("cavra-client-").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), page.Split("```csharp\n")[1].Split("```")[0]);
            await File.WriteAllTextAsync(Path.Combine(folder, "Example.csproj"), """
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup>
                    <OutputType>Exe</OutputType>
                    <TargetFramework>net10.0</TargetFramework>
                    <ImplicitUsings>enable</ImplicitUsings>
                    <Nullable>enable</Nullable>
                    <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                    <UseAppHost>false</UseAppHost>
                    <NuGetAudit>false</NuGetAudit>
                  </PropertyGroup>
                  <ItemGroup>
                    <PackageReference Include="Cavra.Client" Version="1.2.3" />
                  </ItemGroup>
                </Project>
                """);

            // The only source is the new package, so the build also proves that it has no dependencies.
            var output = await RunScriptAsync(folder, """
                "$CAVRA_HOME/deploy/packages/build" --output packages --only client --version 1.2.3 >&2
                "${CAVRA_DOTNET:-dotnet}" build --source "$PWD/packages" "-p:RestorePackagesPath=$PWD/cache" -o out -nologo -v q -nodeReuse:false >&2
                "${CAVRA_DOTNET:-dotnet}" out/Example.dll
                """);

            output[^1].ShouldEndWith(": completed");
            output.Length.ShouldBeGreaterThan(1, "the example prints the steps' output");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task<string[]> RunScriptAsync(string folder, string script)
    {
        using var process = Process.Start(new ProcessStartInfo("bash", ["-euc", script])
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["CAVRA_HOME"] = WorkingCopy.Root,
                ["CAVRA_API"] = fixture.Processes.Dev.Api,
                ["CAVRA_TOKEN"] = fixture.Processes.Dev.Tokens["operator"],
                ["MSBUILDDISABLENODEREUSE"] = "1",
            },
        })!;
        try
        {
            var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync())
                .WaitAsync(TimeSpan.FromMinutes(5));
            await process.WaitForExitAsync();
            process.ExitCode.ShouldBe(0, string.Concat(texts));
            return texts[0].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
