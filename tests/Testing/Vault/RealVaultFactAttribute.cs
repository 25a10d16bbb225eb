using Xunit;

namespace Cavra.Actors.Testing.Vault;

/// <summary>A test that uses <see cref="RealVault"/>. It is skipped where Vault is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealVaultFactAttribute : FactAttribute
{
    /// <summary>Checks whether Vault is installed.</summary>
    public RealVaultFactAttribute() => Skip = VaultProcess.SkipReason;
}

/// <summary>A theory that uses <see cref="RealVault"/>. It is skipped where Vault is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealVaultTheoryAttribute : TheoryAttribute
{
    /// <summary>Checks whether Vault is installed.</summary>
    public RealVaultTheoryAttribute() => Skip = VaultProcess.SkipReason;
}
