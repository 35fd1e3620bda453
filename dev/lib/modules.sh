# shellcheck shell=sh
# Locates modules by name, whichever group folder they are in. Source it in the repository's root.

# Prints the folder of a module. A name that is no module's is printed unchanged.
module_folder() {
  for _folder in "$1" */"$1" testing/spring/"$1"; do
    if [ -e "$_folder/pom.xml" ]; then
      printf '%s\n' "$_folder"
      return
    fi
  done
  printf '%s\n' "$1"
}

# Converts a comma-separated list of modules to the folders that Maven's -pl expects.
module_folders() {
  printf '%s\n' "$1" | tr , '\n' | while read -r _module; do
    case $_module in
      '!'*) printf '!%s\n' "$(module_folder "${_module#!}")" ;;
      *) module_folder "$_module" ;;
    esac
  done | paste -s -d , -
}
