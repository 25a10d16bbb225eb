using System.Reflection;

namespace Cavra.Actors.SystemTests.Stalls;

/// <summary>The pattern of a <see cref="BoundedRegex"/> is parsed at its first use, so the compiler does not check it.</summary>
public sealed class DeclaredPatternTests
{
    [Fact]
    public void BoundedRegex_EveryDeclaration_IsValid()
    {
        var declarations = Directory.EnumerateFiles(AppContext.BaseDirectory, "Cavra.Actors.*.dll")
            .SelectMany(file => Assembly.Load(AssemblyName.GetAssemblyName(file)).GetTypes())
            .Where(type => !type.ContainsGenericParameters)
            .SelectMany(type => type.GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(property => property.PropertyType == typeof(BoundedRegex))
            .ToList();

        declarations.ShouldNotBeEmpty();
        declarations.ShouldAllBe(property => property.GetValue(null) != null);
    }
}
